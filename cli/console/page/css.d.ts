/** A module imports its style sheet for the effect alone. */
declare module '*.css';
