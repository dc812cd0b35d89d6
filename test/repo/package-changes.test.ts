/** The build cannot change a package unnoticed, and an update of a package cannot make it state a wrong version. */
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { rolldown, type Plugin } from 'rolldown'
import t from 'tap'
import { repositoryRoot } from '../support/repository.js'

interface Changes {
  readonly guard: Plugin
  prepend(file: string, statement: string, note: string): { code: string }
  notesOn(folder: string, shipped: ReadonlySet<string>): string[]
}

const load = (file: string): Promise<unknown> =>
  import(pathToFileURL(path.join(repositoryRoot, 'scripts/build', file)).href)

const { PackageChanges } = (await load('package-changes.js')) as {
  readonly PackageChanges: new () => Changes
}
const { compiledIn } = (await load('compiled-in.js')) as {
  readonly compiledIn: (folder: string, name: string) => { readonly version?: string }[]
}

await t.test(
  'a plugin that changes a package fails the build, unless it is declared',
  async (t) => {
    const root = t.testdir({
      'main.js': "console.log(require('greeter'))",
      node_modules: { greeter: { 'index.js': "module.exports = 'hello'" } },
    })
    const file = path.join(root, 'node_modules', 'greeter', 'index.js')
    const changes = new PackageChanges()
    const bundleWith = async (hooks: Omit<Plugin, 'name'>): Promise<string> => {
      const plugins = [{ name: 'edit', ...hooks }, changes.guard]
      const made = await rolldown({ input: path.join(root, 'main.js'), plugins })
      return (await made.generate()).output[0].code
    }
    const refusal = { message: /changes .*greeter.* without declaring it/ }
    t.match(await bundleWith({}), 'hello')
    await t.rejects(bundleWith({ transform: (code) => code.replace('hello', 'bye') }), refusal)
    await t.rejects(bundleWith({ load: (id) => (id === file ? 'exports.a = 1' : null) }), refusal)

    const declared = (id: string) =>
      id === file ? changes.prepend(id, 'console.time();', 'It starts a timer.').code : undefined
    t.match(await bundleWith({ transform: (_, id) => declared(id) }), 'console.time()')
    t.same(changes.notesOn(path.dirname(file), new Set([file])), ['It starts a timer.'])
    await t.rejects(bundleWith({ transform: (_, id) => declared(id)?.concat(';1') }), refusal)
  },
)

await t.test('the version of a compiled-in library is read, or left out', (t) => {
  const versionsIn = (binary: string): unknown[] => {
    const folder = t.testdir({ prebuilds: { 'linux-x64': { 'sodium-native.node': binary } } })
    return compiledIn(folder, 'sodium-native').map(({ version }) => version)
  }
  t.strictSame(versionsIn('\0GLIBC_2.2.5\u00001.0.99\0'), ['1.0.99'])
  t.strictSame(versionsIn('\u00001.0.99\u00002.3.4\0'), [undefined], 'two candidates')
  t.strictSame(versionsIn('\0'), [undefined])
  const moved = compiledIn(t.testdir(), 'classic-level').map(({ version }) => version)
  t.strictSame(moved, [undefined, undefined], 'the headers have moved')
  t.end()
})
