/** A joined service that prints its settings: node library-service.js FOLDER SERVICE UNIT */
import { openConfig } from '../../../../src/client/library/index.js'

const [cluster = '', service = '', unit = ''] = process.argv.slice(2)
const config = await openConfig({
  cluster,
  service,
  prefix: `/prod/${service}/`,
  reader: { unit },
  report: { keyFile: `${cluster}/people/${service}.key.pem` },
})
const print = (): void => {
  console.log(JSON.stringify(Object.fromEntries(config.list())))
}
print()
config.on('change', print)
// Its input stands for the service's own work, which keeps it running.
process.stdin.resume()
process.once('SIGTERM', () => void config.close().then(() => process.exit()))
