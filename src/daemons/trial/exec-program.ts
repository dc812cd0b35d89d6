/** The trial of a program under `exec`. */
import { badInput } from '../../base/failures.js'
import { rangeOf } from '../../base/prefixes.js'
import { isUnset } from '../../client/replica/index.js'
import { deliver } from '../../domain/formats/settings/deliver.js'
import { programIdOf, trialMemoryBytes, trialStartMs, type TriedProgram } from './program.js'
import { inheritedStandIns } from './stand-ins/index.js'

interface ExecTrial extends Pick<TriedProgram, 'service' | 'health' | 'requests'> {
  readonly prefix: string
  readonly shared?: readonly string[]
  readonly command: readonly string[]
  readonly allowed: readonly string[]
  readonly inherited: Readonly<NodeJS.ProcessEnv>
  readonly workingDirectory: string
  readonly startMs: number | undefined
  /** The identity file and the cache, if options name them. */
  readonly hidden: readonly string[]
  readonly copies: readonly string[]
}

export function programOfExec(exec: ExecTrial): TriedProgram {
  const { service, health, requests, prefix, shared = [], command, allowed, hidden } = exec
  const { workingDirectory: folder, startMs: timeoutMs = trialStartMs } = exec
  const [program = '', ...parameters] = command
  const reads = [prefix, ...shared]
  return {
    service,
    id: programIdOf('exec', reads.join(' '), command),
    reading: { ...rangeOf(reads), reads },
    render: ({ values, secrets }) => {
      if (isUnset([...values])) throw badInput(`Nothing is set under ${reads.join(' or ')}.`)
      const inherited = new Map(Object.entries(inheritedStandIns(exec.inherited)))
      const reading = {
        from: prefix,
        shared,
        as: 'environment',
        allowed,
        inherited,
        command,
      } as const
      return { files: [], variables: Object.fromEntries(deliver(reading, values, secrets)) }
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
