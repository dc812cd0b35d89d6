/**
 * `countersign mcp` as a process, for MCP clients that start their server: `node mcp-program.js DIRECTORY ...`. It uses
 * the real streams, and one state machine instead of a cluster.
 */
import path from 'node:path'
import { runCommandLine } from '../../../src/cli/program.js'
import { processEnvironment } from '../../../src/cli/process-environment.js'
import { loneMachine } from '../../cli/lone-machine.js'

const [directory = '', ...options] = process.argv.slice(2)
const lone = await loneMachine(path.join(directory, 'c'))
const environment = {
  ...processEnvironment(),
  workingDirectory: directory,
  connect: async () => lone,
}
process.exit(await runCommandLine(['mcp', ...options, '--dir', 'c'], environment))
