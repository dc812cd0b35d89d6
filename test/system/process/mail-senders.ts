/** A mail server that demands a password, and programs that send through it with their usual libraries. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import type { Test } from 'tap'

export interface MailServer {
  readonly passwords: Set<string>
  /** The password with which each sender has last logged in. */
  readonly logins: Map<string, string>
}

export async function serveMail(t: Test, host: string): Promise<MailServer> {
  const passwords = new Set<string>()
  const logins = new Map<string, string>()
  function logIn(encoded: string): string {
    const [, sender = '', password = ''] = Buffer.from(encoded, 'base64').toString().split('\0')
    logins.set(sender, password)
    return passwords.has(password) ? '235 welcome' : '535 wrong password'
  }
  const server = createServer((socket) => {
    socket.write('220 ready\r\n')
    const answers = new Map([
      ['EHLO', '250-hello\r\n250 AUTH PLAIN'],
      ['MAIL', '250 ok'],
      ['RCPT', '250 ok'],
      ['DATA', '354 go on'],
      ['.', '250 queued'],
      ['QUIT', '221 bye'],
    ])
    createInterface(socket)
      .on('error', () => undefined)
      .on('line', (line) => {
        const [word = '', , encoded = ''] = line.split(' ')
        const answer = word === 'AUTH' ? logIn(encoded) : answers.get(word.toUpperCase())
        if (answer !== undefined) socket.write(`${answer}\r\n`)
      })
  })
  await once(server.listen(2525, host), 'listening')
  t.teardown(() => void server.close())
  return { passwords, logins }
}

/** Sends a mail for each POST. Its address is also its name at the mail server. */
export const pythonShop = `
import http.server, os, smtplib, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(204)
        self.end_headers()
    def do_POST(self):
        with smtplib.SMTP(os.environ['MAIL_HOST'], 2525, 'shop') as mail:
            mail.login(sys.argv[1], os.environ['MAIL_PASSWORD'])
            mail.sendmail(os.environ['SENDER'], 'customer@example.com', 'Thanks')
        self.do_GET()
    def log_message(self, *_): pass
http.server.socketserver.ThreadingTCPServer.allow_reuse_address = True
http.server.socketserver.ThreadingTCPServer((sys.argv[1], 8080), Handler).serve_forever()
`

export const curlMail =
  'curl -sS --noproxy "*" --sasl-ir -u "$SENDER:$MAIL_PASSWORD" "smtp://$MAIL_HOST:2525" --mail-from "$SENDER" --mail-rcpt reader@example.com -T /dev/null'
