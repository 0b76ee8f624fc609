/** The form of a site's name. */

export const SITE_NAME_PATTERN = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

export const SITE_NAME_SYNTAX = 'a name of up to 63 lowercase letters, digits and hyphens, such as home';
