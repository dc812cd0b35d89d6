import t from 'tap'
import { rangeOf } from '../../../src/base/prefixes.js'
import { narrowTo } from '../../../src/client/api/narrow-watch.js'
import type { WatchResponse } from '../../../src/wire/index.js'

function revisionOf(...paths: readonly string[]): readonly WatchResponse[] {
  const write = {
    modRevision: 7,
    previousModRevision: 0,
    createRevision: 7,
    content: { kind: 'deleted' },
  } as const
  return paths.map((path, at) => ({
    kind: 'batch',
    revision: 7,
    at: 0,
    changeId: path,
    more: at < paths.length - 1,
    written: [{ ...write, path }],
  }))
}

void t.test('the last batch that is left of a revision ends it', (t) => {
  const narrow = narrowTo(rangeOf(['/a/', '/b/']))
  for (const paths of [
    ['/a/1', '/c/1'],
    ['/c/1'],
    ['/a/1', '/c/1', '/b/1'],
    ['/c/1', '/b/1', '/a/1', '/c/2'],
  ]) {
    const own = paths.filter((path) => !path.startsWith('/c/'))
    t.strictSame(revisionOf(...paths).flatMap(narrow), revisionOf(...own))
  }
  t.end()
})
