import { parseAddress } from '../../../base/address.js'
import type { NodeConfig } from './schema.js'

/** Returns the URL of the node's web page; undefined if the node picks any free port. */
export function pageUrlOf({
  advertise,
  listen,
}: Pick<NodeConfig, 'advertise' | 'listen'>): string | undefined {
  if (advertise.page !== undefined) return advertise.page.replace(/\/?$/, '/')
  const status = parseAddress(listen.status)
  if (status === null || status.port === 0) return undefined
  const isEverywhere = status.host === '0.0.0.0' || status.host === '::'
  const address = isEverywhere ? advertise.client : listen.status
  return `http://${address.replace(/\d+$/, String(status.port))}/`
}
