/** The trial of a program under `exec`. */
import { badInput } from '../../base/failures.js'
import { rangeOf } from '../../base/prefixes.js'
import { isUnset } from '../../client/replica/index.js'
import { deliver } from '../../domain/formats/settings/deliver.js'
import { urlOf, variablesOfPort, type ServeAddress } from '../serve-address.js'
import { programIdOf, trialMemoryBytes, trialStartMs, type TriedProgram } from './program.js'
import { inheritedStandIns } from './stand-ins/index.js'
import { triedToken } from './tried-port.js'

interface ExecTrial extends Pick<TriedProgram, 'service' | 'health' | 'requests'> {
  readonly prefix: string
  readonly shared?: readonly string[]
  readonly command: readonly string[]
  readonly allowed: readonly string[]
  readonly inherited: Readonly<NodeJS.ProcessEnv>
  readonly workingDirectory: string
  readonly startMs: number | undefined
  readonly serveAt?: ServeAddress | undefined
  /** The identity file and the cache, if options name them. */
  readonly hidden: readonly string[]
  readonly copies: readonly string[]
}

export function programOfExec(exec: ExecTrial): TriedProgram {
  const { service, health, requests, prefix, shared = [], command, allowed, hidden } = exec
  const { workingDirectory: folder, startMs: timeoutMs = trialStartMs } = exec
  const [program = '', ...parameters] = command
  const reads = [prefix, ...shared]
  const address = exec.serveAt && addressInside(exec.serveAt)
  return {
    service,
    id: programIdOf('exec', reads.join(' '), command),
    reading: { ...rangeOf(reads), reads },
    render: (opened) => {
      const { values, secrets } = opened
      if (isUnset([...values])) throw badInput(`Nothing is set under ${reads.join(' or ')}.`)
      const inherited = new Map(Object.entries(inheritedStandIns(exec.inherited)))
      const reading = {
        from: prefix,
        shared,
        as: 'environment',
        allowed,
        inherited,
        command,
        hasPort: address !== undefined,
      } as const
      const variables = {
        ...Object.fromEntries(deliver(reading, values, secrets)),
        ...(address && variablesOfPort(urlOf(address), triedToken)),
      }
      return {
        files: [],
        variables,
        ...(address && { port: { address, prefixes: reads, opened } }),
      }
    },
    validator: undefined,
    start: { program, parameters, folder, timeoutMs },
    mayDetach: false,
    health,
    requests,
    view: { folders: [folder], hidden, copies: exec.copies.map((from) => ({ from, to: from })) },
    memoryBytes: trialMemoryBytes,
  }
}

/** The variables are made before the sandbox, so a free port cannot be asked for. No program is likely to want this one. */
function addressInside(live: ServeAddress): ServeAddress {
  if ('path' in live) return { path: '/tmp/countersign.sock' }
  return { host: live.host, port: live.port === 0 ? 29_731 : live.port }
}
