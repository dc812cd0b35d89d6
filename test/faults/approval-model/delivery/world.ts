/** The services, readers and names of the delivery histories. They are few, so that changes meet by chance. */
import type { Reader } from '../model/deliverable.js'

export const services = ['shop', 'payments', 'mail', 'search']
export const folderOf = (service: string): string => `/prod/${service}/`

export const readers: readonly Omit<Reader, 'isCanary'>[] = [
  { service: 'shop', prefix: folderOf('shop'), way: 'exec' },
  { service: 'payments', prefix: folderOf('payments'), way: 'json file' },
  { service: 'mail', prefix: folderOf('mail'), way: 'env file' },
  { service: 'search', prefix: folderOf('search'), way: 'library' },
  { prefix: folderOf('shop'), way: 'exec' },
]

/** Each service gets this setting first and never loses it, so it always has something to start with. */
export const firstName = 'PORT'
export const usualNames = [firstName, 'limit', 'db/host', 'vault/key']
/** No variable has the first name. The others clash with `db/host`. */
export const awkwardNames = ['2FA_ISSUER', 'db', 'db_host']
/** `exec` refuses this name. */
export const codeName = 'NODE_OPTIONS'
