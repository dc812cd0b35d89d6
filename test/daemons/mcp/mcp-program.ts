/**
 * `countersign mcp` as a process of its own, for clients that start one: `node mcp-program.js DIRECTORY ...`. It
 * has the real streams, and one state machine in the place of the cluster.
 */
import path from 'node:path'
import { runCommandLine } from '../../../src/cli/program.js'
import { processEnvironment } from '../../../src/cli/environment.js'
import { loneMachine } from '../../cli/lone-machine.js'

const [directory = '', ...options] = process.argv.slice(2)
const lone = await loneMachine(path.join(directory, 'c'))
const environment = {
  ...processEnvironment(),
  workingDirectory: directory,
  connect: async () => lone,
}
process.exit(await runCommandLine(['mcp', ...options, '--dir', 'c'], environment))
