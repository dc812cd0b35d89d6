/** A service that prints its one setting, and listens to no event: node service.js FOLDER PREFIX CACHE */
import { openConfig } from '../../../../../src/client/library/index.js'

const [cluster = '', prefix = '', cacheDir = ''] = process.argv.slice(2)
const config = await openConfig({ cluster, prefix, cacheDir, startWithinMs: 60_000 })
config.watch('value', 0, (value) => {
  console.log(`value=${value}`)
})
// This stands for the service's own work, which keeps it running.
process.stdin.resume()
