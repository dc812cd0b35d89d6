/** What a real server may answer to a scrape. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { usualFamilies } from '../../../src/daemons/scrape/families.js'
import { fetchPage } from '../../../src/daemons/scrape/fetch-page.js'
import { pageBytesMax, seriesMax } from '../../../src/daemons/scrape/limits.js'
import { MetricsPageReader } from '../../../src/daemons/scrape/page-reader.js'

const server = createServer(({ url }, response) => {
  if (url === '/moved') response.writeHead(302, { location: '/1' }).end('# moved')
  else if (url === '/front') response.end('<!doctype html>')
  else if (url === '/endless') response.write('# TYPE')
  else response.end('#'.repeat(Number(url?.slice(1))))
})
await once(server.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => server.close().closeAllConnections())
const get = (path: string) =>
  fetchPage(new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/${path}`))

await t.test('only a whole page within the limits is taken', async (t) => {
  t.equal((await get(String(pageBytesMax)))?.length, pageBytesMax)
  for (const path of [String(pageBytesMax + 1), 'moved', 'front', 'endless'])
    t.equal(await get(path), undefined, path)
})

const read = (text: string) =>
  new MetricsPageReader(usualFamilies, { check: '/', scrapes: [] }).read(text)

await t.test('a page with too many series counts nothing', async (t) => {
  const page = (length: number) =>
    Array.from({ length }, (_, n) => `http_requests_total{code="200",n="${n}"} 1\n`).join('')
  t.equal(read(page(seriesMax))?.series.size, seriesMax)
  t.equal(read(page(seriesMax + 1)), undefined)
})

await t.test('labels may hold any text, and the calls of a client are left out', async (t) => {
  const page = String.raw`http_requests_total{path="/a\",code=\"200\"} 9",code="500",} 3.0 1700000000000
http_requests_total{code="500",upstream="db"} 5
http_requests_total{code="500",path="/b"} NaN`
  t.match([...(read(page)?.series.values() ?? [])], { length: 1, 0: { count: 3, isError: true } })
})
