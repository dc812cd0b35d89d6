/** Reads the files that the page needs for its port and its login. */
import { votersOf } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { PagePortOptions } from '../api/status-port/index.js'
import { governedIn } from '../api/invitations/index.js'
import { Logins, Logouts } from '../api/login/index.js'
import { readConfigured } from '../node/index.js'
import { keepLogouts, readLogouts } from '../storage/index.js'
import type { Engine } from './engine.js'
import type { NodeParts } from './parts.js'

/** Throws CONFIG_INVALID now, and not at the first login. */
export async function loginsOf(
  { config, nodeKey, log }: NodeParts,
  node: Engine['node'],
  logouts: Logouts,
): Promise<Logins> {
  const { loginSecretFile: file } = config.access
  const secret = file === undefined ? undefined : () => readSecret(file)
  await secret?.()
  const wallMs = (): number => node.clock.wallMs()
  const { present } = node
  const failed = ({ code, message: why }: CountersignError): void => {
    log.warn({ code, why }, 'a login has failed')
  }
  return new Logins({
    present,
    nodeId: config.nodeId,
    nodeKey,
    logouts,
    wallMs,
    failed,
    ...(secret && { secret }),
  })
}

export async function startLogouts(
  { config, log }: NodeParts,
  node: Engine['node'],
): Promise<Logouts> {
  const { nodeId, dataDirectory } = config
  return new Logouts({
    nodeId,
    peers: node.peerLogouts,
    voters: () => votersOf(governedIn(node.present).nodes()),
    clock: node.clock,
    saved: await readLogouts(dataDirectory),
    save: (logouts) =>
      keepLogouts(dataDirectory, logouts).catch((thrown: unknown) => {
        const { code, message: why } = CountersignError.from(thrown)
        log.warn({ code, why }, 'a logout could not be stored')
      }),
  })
}

async function readSecret(file: string): Promise<string> {
  const key = 'access.loginSecretFile'
  const secret = (await readConfigured(file, key)).toString().split('\n')[0]?.trim() ?? ''
  if (secret !== '') return secret
  const message = `\`${key}\`: the first line of ${file} is empty.`
  throw new CountersignError('CONFIG_INVALID', message, { details: { key, file } })
}

export function pagePortOf({ config, log }: NodeParts): PagePortOptions | undefined {
  const { page: listen } = config.listen
  const { pageCertificateFile, pageKeyFile } = config.tls
  if (listen === undefined) return undefined
  if (pageCertificateFile === undefined || pageKeyFile === undefined) return { listen }
  return {
    listen,
    tls: async () => ({
      cert: (await readConfigured(pageCertificateFile, 'tls.pageCertificateFile')).toString(),
      key: (await readConfigured(pageKeyFile, 'tls.pageKeyFile')).toString(),
    }),
    notReloaded(why) {
      log.warn({ why }, 'the page keeps its earlier certificate')
    },
  }
}
