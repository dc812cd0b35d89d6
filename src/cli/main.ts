import { errorTable } from '../base/errors.js'
import { processEnvironment } from './environment.js'
import { runCommandLine } from './program.js'

const environment = processEnvironment()
// No `await` out here: the bundle is CommonJS. A command whose promise is never settled has not succeeded.
process.exitCode = errorTable.INTERNAL.exit
void runCommandLine(process.argv.slice(2), environment).then(async (exitCode) => {
  await environment.finish()
  // A connection to a node that hangs would keep the process alive after its last word.
  process.exit(exitCode)
})
