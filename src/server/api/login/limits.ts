/** Limits of the login. See docs/reference/limits.md#status-port. */

/** How long a login lasts. Exceeded: log in again. */
export const sessionLifeMs = 8 * 3_600_000
/** The cookie of a login, with the groups that read restrictions name. Browsers drop a longer one. Exceeded: `LOGIN_REFUSED`. Unlisted. */
export const sessionBytesMax = 3900
/** An ID token, and the provider's answer in a URL. Exceeded: `TOO_LARGE`. Unlisted. */
export const loginBodyBytesMax = 32 * 1024
/** Logins that a node finishes at once. Each is a request to the provider. Exceeded: `BUSY`. Unlisted. */
export const loginsAtOnceMax = 64
/** Failed logins from one address, before it gets only one in five seconds. A provider may ban a node that passes on many bad codes. Exceeded: `RATE_LIMITED`. Unlisted. */
export const failedLoginsMax = 10
/** Logouts of one login that are kept apart. Exceeded: all its earlier sessions end too. Unlisted. */
export const logoutsOfReaderMax = 8

// Users do not meet the rest.

/** The clock of the node that signed a session may be this far ahead of another's. */
export const clockSlackMs = 600_000
/** Logouts that one node tells another, the latest first. They fill about 700 kB. */
export const logoutsToldMax = 20_000
