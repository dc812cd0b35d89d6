/** The page under a path of a real nginx, set up as docs/guides/web.md says. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { reservePort } from '../../cluster/testing/harness/ports.js'
import { plain, signing } from './signing-harness.js'

const nginx = ['/usr/sbin/nginx', '/opt/homebrew/bin/nginx'].find(existsSync) ?? ''
const skip = nginx === '' && 'needs nginx (apt-get install nginx-light)'
const documented = /```nginx\n([^`]+)```/.exec(readFileSync('docs/guides/web.md', 'utf8'))![1]!

/** Returns the address of the page. Nothing but `location` is served. */
async function proxyTo(t: Test, url: string, location = documented): Promise<string> {
  const folder = t.testdir()
  const port = await reservePort()
  const kinds = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  writeFileSync(
    path.join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
     http {
       access_log off; ${kinds.map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
       server {
         listen 127.0.0.1:${port};
         location / { return 404; }
         ${location.replace('http://127.0.0.1:7300', url)}
       }
     }`,
  )
  const child = spawn(nginx, ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], {
    stdio: 'inherit',
  })
  const ended = once(child, 'close')
  t.teardown(() => child.kill() && ended)
  const page = `http://127.0.0.1:${port}/countersign/node-1/`
  while ((await fetch(page).catch(() => null)) === null) {
    if (child.exitCode !== null) throw new Error('nginx did not start.')
    await pause(20)
  }
  return page
}

await t.test('under a path, the page is live, signs, and runs its workers', { skip }, async (t) => {
  const { page, status, harness, changeId, complaints } = await signing(t, () => '/', 'open')
  const address = await proxyTo(t, status.url)
  const asked: string[] = []
  await page.goto(`${address}verify`)
  await page.getByRole('heading', { name: 'Verify a receipt' }).waitFor()
  t.equal(page.url(), `${address}#/verify`)
  complaints.length = 0
  page.on('request', (request) => asked.push(request.url()))
  const file = (name: string, text: string) => ({
    name,
    mimeType: 'application/json',
    buffer: Buffer.from(text),
  })
  await page.locator('#files').setInputFiles([file('a', '{"format":"x"}'), file('b', '{}')])
  await page.locator('#result').waitFor()

  await page.goto(`${address}#/key`)
  await page.getByLabel('Key file').setInputFiles(plain)
  await page.getByRole('button', { name: 'Open', exact: true }).click()
  await page.getByText('This browser signs as carol').waitFor()
  await page.goto(`${address}#/changes/${changeId}`)
  await page.getByRole('button', { name: 'Approve' }).click()
  await page.getByRole('button', { name: 'Sign: approve' }).click()
  await page.getByText(/^Signed\. It took effect/).waitFor()
  t.match(harness.machine.reads.change(changeId), { state: 'ACTIVE' })
  await page.locator('[data-connection="live"]').waitFor()

  const links = await page.evaluate<string[]>('[...document.links].map(({ href }) => href)')
  const isOutside = (url: string) => url.startsWith('http') && !url.startsWith(address)
  t.strictSame([...asked, ...links].filter(isOutside), [])
  t.strictSame(complaints, [])
})

await t.test('a node that lets no proxy in names the setting', { skip }, async (t) => {
  const { page, status, changeId } = await signing(t, () => '/')
  await page.goto(`${await proxyTo(t, status.url)}#/changes/${changeId}`)
  const refusal = await page.locator('main .failure').innerText()
  t.match(refusal, /through a proxy \(header X-Forwarded-For\)[^]*set http\.config to "open"/)
})

await t.test(
  'a proxy with a login: large headers pass, its token is explained',
  { skip },
  async (t) => {
    const { page, status } = await signing(t, () => '/', 'open')
    const cookies = [1, 2, 3, 4].map((n) => `proxy_set_header X-Login-${n} ${'a'.repeat(4000)};`)
    const login = documented.replace(
      'Authorization "";',
      `Authorization "Basic eDp4"; ${cookies.join('\n')}`,
    )
    await page.goto(`${await proxyTo(t, status.url, login)}#/key`)
    await page.getByLabel('Key file').setInputFiles(plain)
    await page.getByRole('button', { name: 'Open', exact: true }).click()
    await page.getByText('A proxy passes its own Authorization header on').waitFor()
    t.pass()
  },
)
