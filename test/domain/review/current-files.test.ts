import t from 'tap'
import { currentFiles } from '../../../src/domain/review/index.js'
import type { Json } from '../../../src/core/signing/index.js'

const prefix = '/prod/shop/'

function shown(values: Readonly<Record<string, Json>>): readonly (readonly string[])[] {
  const entries = Object.entries(values).map(
    ([name, value]) => ({ path: prefix + name, content: { kind: 'value', value } }) as const,
  )
  return currentFiles(prefix, entries).map(({ name, syntax, lines }) => [
    `${name} ${syntax}`,
    ...lines.map(({ text }) => text),
  ])
}

await t.test('names in capitals are variables, unless a value needs YAML', (t) => {
  t.strictSame(shown({ POOL: 4 }), [['/prod/shop/ env', 'POOL=4']])
  t.strictSame(shown({ POOL: { max: 4 } }), [['/prod/shop/ yaml', 'POOL:', '  max: 4']])
  t.strictSame(shown({}), [])
  t.end()
})

await t.test('a text of several lines is a file of its own, and hides no character', (t) => {
  const text = { 'nginx.conf': 'http {\n\tgzip\u202e on;\n}\n' }
  const file = ['/prod/shop/nginx.conf text', 'http {', '\tgzip\\u{202e} on;', '}']
  t.strictSame(shown(text), [file])
  t.strictSame(shown({ ...text, pool: 4 }), [
    ['/prod/shop/ yaml', 'nginx.conf: (shown below)', 'pool: 4'],
    file,
  ])
  t.end()
})

await t.test('values that make no file are shown one by one', (t) => {
  t.strictSame(shown({ pool: 4, 'pool/max': 8 }), [
    ['/prod/shop/pool json', '4'],
    ['/prod/shop/pool/max json', '8'],
  ])
  t.end()
})
