import { errorTable } from '../base/error-table.js'
import { processEnvironment } from './environment.js'
import { runCommandLine } from './program.js'

const environment = processEnvironment()
// No top-level `await`, because the bundle is CommonJS. Preset a failure, in case the command's promise never settles.
process.exitCode = errorTable.INTERNAL.exit
void runCommandLine(process.argv.slice(2), environment).then(async (exitCode) => {
  await environment.finish()
  // Exit explicitly, because a connection to a hung node would keep the process alive.
  process.exit(exitCode)
})
