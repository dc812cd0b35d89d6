/** A server that knows only its environment. */
import { createServer } from 'node:http'

const { HOST, PORT, WORKERS, BACKEND, DATABASE_URL } = process.env
const database = new URL(DATABASE_URL)

if (Number(WORKERS) > 0) {
  createServer((_request, response) => {
    response.writeHead(BACKEND === 'shop' ? 200 : 502).end(database.hostname)
  }).listen(Number(PORT), HOST)
}
