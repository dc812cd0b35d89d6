/** Talks to the company's OpenID Connect provider. Load it on demand: few commands need its packages. */
export { Provider, type LoginIdentity, type LoginStart, type LoginWishes } from './provider.js'
