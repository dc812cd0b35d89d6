/** The folders above a path. */
import t from 'tap'
import { byFolders, foldersOver } from '../../src/base/folders-over.js'

await t.test('a path comes first, and the root last', (t) => {
  t.strictSame(foldersOver('/prod/shop/port'), ['/prod/shop/port', '/prod/shop', '/prod', ''])
  t.strictSame(foldersOver('/prod'), ['/prod', ''])
  t.strictSame(foldersOver(''), [''])
  t.end()
})

await t.test(
  'a folder lists the paths at and under it, and no path that only begins alike',
  (t) => {
    const below = byFolders(['/a/b', '/a/bc', '/a/b/c'])
    t.strictSame(below.get('/a/b'), ['/a/b', '/a/b/c'])
    t.strictSame(below.get(''), ['/a/b', '/a/bc', '/a/b/c'])
    t.end()
  },
)
