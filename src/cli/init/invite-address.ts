/** Where those who join reach the founder: at a port of her computer, or through the relay of the Helm chart. */
import { networkInterfaces } from 'node:os'
import { isAddress } from '../../core/approval/index.js'
import { parseAddress, type HostPort } from '../../base/address.js'
import { usage } from '../../base/failures.js'
import { isRelayUrl } from '../../client/api/invitations/index.js'
import { hostPort, isHost } from '../../tasks/provisioning/index.js'

export type InviteAddress =
  | (HostPort & { readonly listen: string })
  | { readonly relay: string; readonly port: 0 }

const usualPort = 7400

export function addressOf(given: string | true | undefined, listen?: string): InviteAddress {
  const text = typeof given === 'string' ? given : ownHost()
  if (text.includes('://')) return { relay: relayOf(text, listen), port: 0 }
  const { host, port } = parseAddress(text) ?? {
    host: text.replace(/^\[(.*)\]$/, '$1'),
    port: usualPort,
  }
  if (isHost(host) && !['0.0.0.0', '::'].includes(host) && isAddress(hostPort(host, usualPort)))
    return { host, port, listen: listen ?? host }
  throw usage(
    `--invite ${text} is not an address that others can connect to.`,
    'Write HOST or HOST:PORT, e.g. 10.0.0.5:7400. To listen on all addresses, add --listen 0.0.0.0.',
  )
}

function relayOf(text: string, listen: string | undefined): string {
  const url = URL.canParse(text) ? new URL(text).href : ''
  if (!isRelayUrl(url)) {
    throw usage(
      `--invite ${text} is not the address of a page.`,
      'Write it like https://countersign.example.com, without a path. Plain http is only for localhost.',
    )
  }
  if (listen === undefined) return url
  throw usage('With a URL, `init` listens nowhere.', 'Leave out --listen.')
}

/** With several networks, only the user knows which one the others can reach. */
function ownHost(): string {
  const hosts = Object.values(networkInterfaces())
    .flatMap((each) => each ?? [])
    .filter(({ family, internal }) => family === 'IPv4' && !internal)
    .map(({ address }) => address)
  const [only] = hosts
  if (only !== undefined && hosts.length === 1) return only
  throw usage(
    only === undefined
      ? 'This machine has no IPv4 address on a network.'
      : `This machine has several addresses: ${hosts.join(', ')}.`,
    `Name the one that the others can reach: --invite ${only ?? 'HOST'}.`,
  )
}
