import { render } from 'preact';
import { link } from './connection/index.ts';

const App = () => <p>{link.value.host}</p>;

render(<App />, document.getElementById('app')!);
