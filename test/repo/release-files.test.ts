/** What `npm run release` says about its files. No test builds the image, because that needs a Docker engine and a registry. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { distPath } from '../../cluster/testing/harness/program.js'
import { load } from './runner-scripts.js'

interface Bill {
  readonly metadata: { readonly component: { readonly 'bom-ref': string } }
  readonly components: readonly { readonly 'bom-ref': string; readonly cpe?: string }[]
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[]
}

const { checksumsOf, imageBillOfMaterials } = (await load('release/describe-files.js')) as {
  readonly checksumsOf: (folder: string) => string
  readonly imageBillOfMaterials: (tag: string, contents: object) => string
}

await t.test("the image's bill has the bundles and all around them, each once", async (t) => {
  const file = path.join(distPath, 'bundle/countersign.cdx.json')
  const program = JSON.parse(readFileSync(file, 'utf8')) as Bill
  const contents = {
    program,
    node: '24.1.0',
    debian: '12',
    debianPackages: `${'libstdc++6 1:12.2+b1 amd64 gcc-12 12.2\n'.repeat(2)}tar 1.34 amd64 tar 1.34`,
    npmPackages: [{ name: '@npmcli/fs', version: '4.0.0' }],
  }
  const bill = JSON.parse(imageBillOfMaterials('countersign:1.0.0', contents)) as Bill
  const refs = bill.components.map((one) => one['bom-ref'])
  const around = [
    'debian',
    'pkg:deb/debian/gcc-12@12.2?arch=source&distro=debian-12',
    'pkg:deb/debian/libstdc%2B%2B6@1%3A12.2%2Bb1?arch=amd64&distro=debian-12&upstream=gcc-12%4012.2',
    'pkg:deb/debian/tar@1.34?arch=amd64&distro=debian-12&upstream=tar',
    'pkg:generic/node@24.1.0',
    'pkg:npm/%40npmcli/fs@4.0.0',
  ]
  const bundled = [program.metadata.component, ...program.components].map((one) => one['bom-ref'])
  t.same(refs, [...around, ...bundled].sort())
  t.same(
    bill.components.flatMap(({ cpe }) => cpe ?? []),
    ['cpe:2.3:a:nodejs:node.js:24.1.0:*:*:*:*:*:*:*'],
  )
  const reached = new Set(bill.dependencies.flatMap(({ dependsOn }) => dependsOn))
  t.same([...reached].sort(), refs, 'and the dependencies lead to exactly those')
})

await t.test('the checksums are those of all other files, in the form of sha256sum', async (t) => {
  const folder = t.testdir({ 'b.tgz': 'two', 'a.json': 'one', SHA256SUMS: 'old' })
  const sum = (text: string) => createHash('sha256').update(text).digest('hex')
  t.equal(checksumsOf(folder), `${sum('one')}  a.json\n${sum('two')}  b.tgz\n`)
})
