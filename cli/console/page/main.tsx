/** Starts the console's page. */
import './tokens.css';
import './base.css';
import './parts/parts.css';
import { render } from 'preact';
import { Frame } from './frame/frame.tsx';

render(<Frame />, document.getElementById('app')!);
