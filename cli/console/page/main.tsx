/** Starts the console's page. */
import './tokens.css';
import './base.css';
import './parts/parts.css';
import { render } from 'preact';
import { Frame } from './frame/frame.tsx';
// The first screen comes with the page. The others load when they are first shown.
import './screens/map/index.tsx';

render(<Frame />, document.getElementById('app')!);
