/** A service of the example cluster with a secret and a flag. It asks its local port for the flag, as an OFREP provider does. */
import { createServer } from 'node:http'

const { sender = '', smtp_password: password = '' } = process.env
const { COUNTERSIGN_SERVE_URL: flags = '', COUNTERSIGN_SERVE_TOKEN: token = '' } = process.env
const [host, port] = process.argv.slice(2)

async function getsDigest(user: string): Promise<boolean> {
  const answer = await fetch(`${flags}/ofrep/v1/evaluate/flags/weekly-digest`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'x-api-key': token },
    body: JSON.stringify({ context: { targetingKey: user } }),
  })
  return ((await answer.json()) as { readonly value?: unknown }).value === true
}

createServer((request, response) => {
  const user = request.url?.slice(1) || 'user-1'
  void getsDigest(user)
    .catch(() => false)
    .then((isOn) => {
      response.setHeader('content-type', 'text/plain')
      response.end(
        `Mail comes from ${sender}, ${password === '' ? 'without' : 'with'} a password. ${user} gets ${isOn ? 'the' : 'no'} weekly digest.\n`,
      )
    })
}).listen(Number(port), host)
