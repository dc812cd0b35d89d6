/** The options of `edge` and `admission`, which keep a verified copy of the cluster's values and serve from it. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { Command } from 'commander'
import { parseAddress } from '../../base/address.js'
import { ReloadingIdentity } from '../../base/certificates.js'
import { splitList } from '../../base/typed-text.js'
import { freshText } from '../../client/api/follow/index.js'
import { currentCa } from '../../client/api/index.js'
import type { CopyOptions } from '../../daemons/edge/index.js'
import { readJsonBytes, readTextFile } from '../../domain/formats/index.js'
import { usage } from '../../base/failures.js'
import { restoreNames } from '../../tasks/verify-log/index.js'
import type { TrustFlags } from '../audit/trust.js'
import type { Session } from '../session.js'
import { restoreOption } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'

export interface CopyFlags extends TrustFlags {
  readonly data?: string
  readonly join?: string
  readonly ca?: string
  readonly witnessed?: true
  readonly plaintext?: true
}

/** Maps each command, which also names its data folder, to the noun used in messages. */
const commandNouns = { edge: 'edge', admission: 'webhook' } as const
type CopyCommand = keyof typeof commandNouns

export function addCopyOptions(command: Command, holder: CopyCommand): Command {
  return command
    // Not a `requiredOption`, because commander would require it of the subcommands too.
    .option(
      '--data <dir>',
      `data folder, created if missing (default: ${holder} in the cluster folder)`,
    )
    .option(
      '--join <addresses>',
      `upstreams: client addresses of nodes or ${holder === 'edge' ? 'other ' : ''}edges, separated by commas`,
    )
    .option(
      '--genesis <file>',
      `genesis.json of the cluster; the ${commandNouns[holder]} verifies changes against it`,
    )
    .option('--ca <file>', 'CA certificate of the upstreams (PEM)')
    .option(
      '--policy <file>',
      'trust policy to use instead of the nodes in genesis (tlog-policy format)',
    )
    .option(...restoreOption)
    .option('--witnessed', 'accept only changes that witnesses have cosigned; needs --policy')
}

export async function copyOptionsOf(
  session: Session,
  flags: CopyFlags,
  holder: CopyCommand,
): Promise<Omit<CopyOptions, 'completed' | 'failed'>> {
  const { data, join, plaintext = false } = flags
  const reader = await session.readAs()
  const file = (name: string): Promise<Uint8Array> => readJsonBytes(session.resolve(name))
  const directory = data === undefined ? defaultDataFolder(session, holder) : session.resolve(data)
  if (flags.witnessed === true && flags.policy === undefined) {
    throw usage('--witnessed needs --policy, because genesis names no witnesses.')
  }
  const caOf = async (name: string): Promise<() => string> => {
    const at = session.resolve(name)
    return currentCa(at, await readTextFile(at))
  }
  const ca = plaintext
    ? undefined
    : flags.ca === undefined
      ? (await session.cluster()).caNow
      : await caOf(flags.ca)
  const trustsFolder = flags.genesis === undefined
  return {
    ...reader,
    ...(join !== undefined && { join: addressesIn(join) }),
    ...((join === undefined || trustsFolder) && { source: await session.clusterSource() }),
    trustsFolder,
    ...(ca && { ca }),
    genesis: await (flags.genesis === undefined
      ? session.cluster().then(({ genesisBytes }) => genesisBytes)
      : file(flags.genesis)),
    ...(flags.policy !== undefined && { policy: await file(flags.policy) }),
    restores: [
      ...(trustsFolder ? (await session.cluster()).restores : []),
      ...restoreNames(flags.restore),
    ],
    level: flags.witnessed === true ? 'witnessed' : 'certified',
    directory,
    wallMs: () => session.environment.wallMs(),
    skipped: (error) => {
      const message = error?.message ?? 'No skipped change is missing any more.'
      session.output.result({ event: 'skipped', isLacking: error !== null, message }, () => [
        escapeLine(message),
      ])
    },
    listener: {
      stale: ({ code, message }) => {
        session.output.result({ event: 'stale', code, message }, () => [
          escapeLine(`${message} (${code})`),
        ])
      },
      fresh: (wasStale) => {
        if (wasStale) session.output.result({ event: 'fresh' }, () => [freshText])
      },
    },
    stuck: ({ code, message }) => {
      session.output.result({ event: 'cannot follow', code, message }, () => [
        `not ready, cannot follow the cluster: ${escapeLine(message)}`,
      ])
    },
    switched: (to) => {
      const { name, epoch, setBack, paths } = to
      session.output.result({ event: 'restored', ...to }, () => [
        `switched to restore ${name}, epoch ${epoch}. Repeat every revocation that it lost. Paths set back: ${setBack}`,
        paths.map((each) => `  ${escapeLine(each)}`),
        setBack > paths.length && `  and ${setBack - paths.length} more`,
      ])
    },
    alarmed: (alarm) => {
      session.output.result({ event: 'alarm', ...alarm }, () => [
        `REFUSED ${alarm.kind} from ${escapeLine(alarm.address)}: ${escapeLine(alarm.found)}`,
      ])
    },
  }
}

/** Reloads the certificate whenever its files change. */
export async function followCertificate(
  session: Session,
  certificate: string,
  certificateKey: string,
): Promise<ReloadingIdentity> {
  const files = { certificate: session.resolve(certificate), key: session.resolve(certificateKey) }
  const [own, key] = await Promise.all([readTextFile(files.certificate), readTextFile(files.key)])
  const followed = new ReloadingIdentity({
    files,
    first: { ca: '', certificate: own, key },
    wallMs: () => session.environment.wallMs(),
    log: {
      info: () => {
        session.output.result({ event: 'certificate renewed' }, () => ['certificate renewed'])
      },
      warn: ({ problem }) => {
        const why = String(problem)
        session.output.result({ event: 'certificate refused', problem: why }, () => [
          `new certificate refused, still using the old one: ${escapeLine(why)}`,
        ])
      },
    },
  })
  followed.start()
  return followed
}

/** Parses `a:1, b:1`. Invalid addresses are refused, because they would otherwise fail silently. */
function addressesIn(text: string): readonly string[] {
  const addresses = splitList(text)
  const next = 'Write --join 10.0.0.1:7200,10.0.0.2:7200: the client addresses of nodes or edges.'
  if (addresses.length === 0) throw usage('--join needs at least one address.', next)
  const wrong = addresses.find((address) => (parseAddress(address)?.port ?? 0) === 0)
  if (wrong !== undefined) throw usage(`--join: "${wrong}" is not host:port.`, next)
  return addresses
}

/** Without a cluster folder there is no safe default. */
function defaultDataFolder(session: Session, holder: CopyCommand): string {
  if (!existsSync(path.join(session.directory, 'cluster.json'))) {
    throw usage(`The ${commandNouns[holder]} needs a data folder.`, 'Add `--data <dir>`.')
  }
  const folder = path.join(session.directory, holder)
  session.output.note(`Data folder: ${escapeLine(folder)}`)
  return folder
}
