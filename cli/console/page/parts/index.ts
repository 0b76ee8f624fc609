/** The parts from which all screens are made. */
export { now } from '../frame/clock.ts';
export { go, links, replaceAddress, type ScreenProps } from '../frame/links.ts';
export { isLive } from '../frame/view.ts';
export { Age } from './age.tsx';
export { Bar } from './bar.tsx';
export { Button, Field } from './button.tsx';
export { Command, Sentence } from './command.tsx';
export { Confirm, Dialog } from './dialog.tsx';
export { Empty, Failed, Loading } from './empty.tsx';
export { hueOf } from './hue.ts';
export { Icon } from './icon.tsx';
export { OnDemand } from './on-demand.tsx';
export { Page, Section } from './page.tsx';
export { HostStatus, Notice, ServiceStatus, State, TaskStatus } from './state.tsx';
export { type Column, Facts, Table } from './table.tsx';
export { hostTone, serviceTone, TASK_TONES, type Tone } from './tones.ts';
export { useCall } from './use-call.ts';
export { byName, commandLine, compareNames, count, duration, listed, messageOf } from './words.ts';
