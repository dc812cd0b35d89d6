/** `npm start`: runs three nodes and the example's services. The first run creates the example cluster, with a change that waits. */
import path from 'node:path'
import { crashWhenStalled, exitOnCrash } from '../src/base/crash.js'
import { errorTable } from '../src/base/error-table.js'
import { CountersignError } from '../src/base/errors.js'
import { fileFailure, toExitCode } from '../src/base/failures.js'
import { guardProcess, runUnattended } from '../src/base/process-signals.js'
import { StandardStreams } from '../src/base/standard-streams.js'
import {
  readClusterFile,
  runCluster,
  type LauncherFile,
} from '../src/tasks/provisioning/launcher/index.js'
import { isExample, proposeFirstChange } from './example/first-change.js'
import { runExample } from './example/run-example.js'
import { runProgram } from './testing/harness/program.js'

const streams = new StandardStreams()
const program = path.resolve(import.meta.dirname, '../src/cli/main.js')

/** The hint defines an alias, because `npx countersign` takes seconds to find the same program. */
const naming =
  process.platform === 'win32'
    ? `function countersign { node '${program}' @args }`
    : `alias countersign="node '${program}'"`

const next = `
Nobody can change this configuration alone. Anybody can read this example; a real cluster is private.
In another terminal, in this folder:

  ${naming}
  countersign propose --as alice --set /prod/payments/timeout_ms=2500 --reason "Raise the payment timeout"
  countersign changes
  countersign approve CHANGE --as bob      (then again --as carol)
  countersign get /prod/payments/timeout_ms

Ctrl-C stops the nodes; \`npm start\` continues with the same data.`

function invitationTo({ nodes: [first] }: LauncherFile): readonly string[] {
  return [
    'A change by alice is waiting. Approve it as bob and carol in your browser:',
    '',
    `  http://${first?.status ?? ''}/`,
  ]
}

async function start(): Promise<number> {
  const print = (line: string) => {
    streams.stdout.write(`${line}\n`)
  }
  const { COUNTERSIGN_DIR: named = '' } = process.env
  const directory = named === '' ? '.countersign' : named
  if ((await readClusterFile(path.resolve(directory))) === undefined) {
    print(`Creating an example cluster in ${directory} ...`)
    const made = await runProgram(['init', '--example', '--dir', directory])
    if (made.code !== 0) {
      streams.stderr.write(made.stderr)
      return made.code ?? errorTable.INTERNAL.exit
    }
    print(made.stdout.trimEnd())
  }
  const lines = next.split('\n')
  let stopServices: (() => Promise<void>) | undefined
  const serving = async (file: LauncherFile): Promise<void> => {
    if (!isExample(file)) return
    try {
      if (await proposeFirstChange(file)) lines.unshift('', ...invitationTo(file))
      stopServices = runExample(file, print)
    } catch (error) {
      print(`The example change was not proposed. The next start tries again.\n${String(error)}`)
    }
  }
  const stopping = async (): Promise<void> => stopServices?.()
  const code = await runCluster({ directory, next: lines, print, serving, stopping })
  return code === 0 ? 0 : errorTable.NODES_ENDED.exit
}

function report({ code, message }: CountersignError): void {
  streams.stderr.write(`error ${code}: ${message}\n`)
}

guardProcess()
runUnattended()
exitOnCrash(report)
crashWhenStalled()
const exitCode = await start().catch((thrown: unknown) => {
  const error = fileFailure(thrown) ?? CountersignError.from(thrown)
  report(error)
  return toExitCode(error)
})
await streams.flush()
process.exit(exitCode)
