import { crashWhenStalled, exitOnCrash } from '../base/crash.js'
import { guardProcess } from '../base/process-signals.js'
import { processEnvironment } from './process-environment.js'
import { reportCrash, runCommandLine } from './program.js'

const argv = process.argv.slice(2)
guardProcess()
const environment = processEnvironment()
exitOnCrash((error) => {
  reportCrash(argv, environment, error)
})
crashWhenStalled()
// No top-level `await`, because the bundle is CommonJS.
void runCommandLine(argv, environment).then((exitCode) => environment.exit(exitCode))
