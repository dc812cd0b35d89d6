/** The build's rewrites of other packages' code must fail the build when their patterns stop matching. */
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { readRepositoryFile, repositoryRoot } from '../support/repository.js'

type Rewrite = (code: string) => string

async function load(file: string, name: string): Promise<Rewrite> {
  const url = pathToFileURL(path.join(repositoryRoot, 'scripts/build', file)).href
  return ((await import(url)) as Readonly<Record<string, Rewrite>>)[name]!
}

await t.test('string-width is refused if a costly part would stay eager', async (t) => {
  const rewrite = await load('widths-on-demand.js', 'widthsOnDemand')
  const code = readRepositoryFile('node_modules/string-width/index.js')
  t.match(rewrite(code), 'get_segmenter()')
  t.throws(() => rewrite(code.replace('const segmenter', 'let segmenter')), /does not match/)
  t.throws(() => rewrite(`${code}\nlet letter = /\\p{L}/v;`), /does not match/)
})

await t.test('the output of pbjs is refused if it has another shape', async (t) => {
  const rewrite = await load('messages-on-demand.js', 'messagesOnDemand')
  const code = '// Exported root namespace\nv1.Change = (function() {\n})();\n'
  t.match(rewrite(code), '$onDemand(v1, "Change", function() {\n});')
  for (const [from, to] of [
    ['(function() {', '(() => {'],
    ['})();', '}());'],
    ['Exported root', 'Root'],
  ] as const) {
    t.throws(() => rewrite(code.replace(from, to)), /does not match/, to)
  }
})
