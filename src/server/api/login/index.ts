/** The page's login by OpenID Connect (docs/operating/login.md). It lets people read and ask to join, and signs nothing. */
export { Logins, type LoginSession } from './logins.js'
export { Logouts } from './logouts.js'
export { withLoginRequests } from './requests.js'
export { loginBodyBytesMax, sessionLifeMs } from './limits.js'
