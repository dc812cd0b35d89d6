/** A service of the example cluster. It knows nothing of Countersign, and reads its settings from its environment. */
import { createServer } from 'node:http'

const { currency = 'EUR', items = '20', retries = '0' } = process.env
const [host, port] = process.argv.slice(2)

function refuse(message: string): never {
  console.error(message)
  process.exit(1)
}

if (!Intl.supportedValuesOf('currency').includes(currency)) refuse(`unknown currency ${currency}`)
for (const [name, value] of Object.entries({ items, retries })) {
  if (!/^\d+$/.test(value)) refuse(`${name} must be a whole number, and is ${value}`)
}

createServer((_request, response) => {
  response.end(
    `Prices are in ${currency}. A cart holds ${items} items. A failed checkout is retried ${retries} times.\n`,
  )
}).listen(Number(port), host)
