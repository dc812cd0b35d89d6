/** Which environment a folder belongs to. */
export { Environments, type Location } from './environments.js'
