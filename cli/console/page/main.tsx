/** Starts the console's page. */
// This comes first, since other modules read the token and the address as they load.
import './connection/open.ts';
import './tokens.css';
import './base.css';
import './parts/parts.css';
import { render } from 'preact';
import { Frame } from './frame/frame.tsx';
// The first screen's styles come before those of the other screens.
import './screens/map/index.tsx';

const app = document.getElementById('app')!;
app.replaceChildren();
render(<Frame />, app);
