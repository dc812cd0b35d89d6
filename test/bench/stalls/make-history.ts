/** Writes the history of the large cluster: `node make-history.js DIRECTORY SIZE`, where SIZE is JSON. */
import type { Json } from '../../../src/core/signing/index.js'
import { progress } from '../command-line.js'
import { HistoryWriter } from '../history-writer.js'
import * as large from './large-state.js'

const [directory = '', sizeText = ''] = process.argv.slice(2)
const size = JSON.parse(sizeText) as large.Size
const history = await HistoryWriter.open(directory)

function change(
  puts: readonly (readonly [path: string, value: Json])[],
  end?: 'active' | 'withdrawn' | 'open',
): void {
  history.change(
    puts.map(([path, value]) => ({ action: 'put', path, value })),
    end,
  )
}

function inChanges(count: number, each: number, put: (n: number) => readonly [string, Json]): void {
  for (let first = 0; first < count; first += each) {
    change(Array.from({ length: Math.min(each, count - first) }, (_, n) => put(first + n)))
    progress(`${first} of ${count} values`)
  }
}

history.tick()
change([[large.oldPath, 1]])
inChanges(size.values, size.valuesInChange ?? 200, (n) => [large.smallPath(n), large.smallValue(n)])
inChanges(size.largeValues, 10, (n) => [large.largePath(n), large.largeValue(n)])
for (let n = 0; n < size.closedChanges; n += 1) {
  if (n % 200 === 0) {
    history.tick()
    progress(`${n} of ${size.closedChanges} changes`)
  }
  const target = n % 10 === 0 ? large.busyPath : large.smallPath((n * 7919) % size.values)
  change([[target, n]], n % 4 === 3 ? 'withdrawn' : 'active')
}
for (let n = 0; n < size.openChanges; n += 1) change([[`/prod/open/key-${n}`, n]], 'open')
history.tick()

progress('writing the data directories')
await history.save()
progress('')
