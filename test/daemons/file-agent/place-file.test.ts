// @integration
/** The agent changes the content of a file, and nothing else. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmod,
  link,
  lstat,
  readdir,
  readFile,
  readlink,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { removeDrafts, replaceFile, replaceWithDraft } from '../../../src/base/replace-file.js'
import { AgentMemory } from '../../../src/daemons/file-agent/memory.js'
import { placeFile } from '../../../src/daemons/file-agent/place-file.js'
import { putBack } from '../../../src/daemons/file-agent/put-in-place.js'

const content = Buffer.from([0xff, 0, 0xfe, 10])
const access = 'system.posix_acl_access'
const inherited = 'system.posix_acl_default'
/** In the kernel's format: the owner may do all, user 4711 may read, and the group and others nothing. */
const list =
  '02000000 01000700ffffffff 0200040067120000 04000000ffffffff 10000400ffffffff 20000000ffffffff'

function setAttribute(file: string, name: string, hex: string): boolean {
  const code = 'import os,sys; os.setxattr(*sys.argv[1:3], bytes.fromhex(sys.argv[3]))'
  return spawnSync('python3', ['-c', code, file, name, hex]).status === 0
}

function attributesOf(file: string): string {
  const code =
    'import os,sys; f=sys.argv[1]; print([(n, os.getxattr(f, n)) for n in sorted(os.listxattr(f))])'
  return execFileSync('python3', ['-c', code, file], { encoding: 'utf8' })
}

const probe = path.join(t.testdir({ probe: '' }), 'probe')
const withLists = {
  skip: !setAttribute(probe, access, list) && 'needs python3, and a file system with ACLs',
}

function folderOf(t: Test, more: Record<string, string> = {}): (name: string) => string {
  const folder = t.testdir({ conf: 'old', ...more })
  return (name) => path.join(folder, name)
}

const modeOf = async (file: string): Promise<number> => (await stat(file)).mode & 0o7777

async function replaceCp(t: Test, file: string, exitCode: number): Promise<void> {
  await writeFile(file, `#!/bin/sh\nexit ${exitCode}\n`, { mode: 0o755 })
  const before = process.env['PATH'] ?? ''
  process.env['PATH'] = `${path.dirname(file)}:${before}`
  t.teardown(() => (process.env['PATH'] = before))
}

await t.test(
  'a file keeps its access list and attributes, and is still renamed',
  withLists,
  async (t) => {
    const file = folderOf(t)('conf')
    t.ok(setAttribute(file, access, list) && setAttribute(file, 'user.team', '6f7073'))
    const before = attributesOf(file)
    const { ino } = await stat(file)
    await placeFile(file, content)
    t.equal(attributesOf(file), before)
    t.not((await stat(file)).ino, ino)
    t.strictSame(await readFile(file), content)
    await placeFile(file, content, 0o600)
    await placeFile(file, content, 0o740)
    t.equal(attributesOf(file), before, 'also when its mode is restored')
  },
)

await t.test('only a new file gets the default list of its folder', withLists, async (t) => {
  const at = folderOf(t)
  await chmod(at('conf'), 0o640)
  t.ok(setAttribute(at(''), inherited, list))
  await placeFile(at('conf'), content)
  t.notMatch(attributesOf(at('conf')), access)
  await placeFile(at('new'), content)
  t.match(attributesOf(at('new')), access)
  t.equal(await modeOf(at('new')), 0o640, 'which keeps others out')
  await replaceCp(t, at('cp'), 0)
  await placeFile(at('conf'), content)
  t.notMatch(attributesOf(at('conf')), access, 'also if cp leaves it on the draft')
})

await t.test('without GNU cp, a list stays and a plain file is renamed', withLists, async (t) => {
  const at = folderOf(t, { plain: '' })
  await replaceCp(t, at('cp'), 1)
  await chmod(at('plain'), 0o644)
  t.ok(setAttribute(at('conf'), access, list))
  const { ino } = await stat(at('plain'))
  for (const name of ['conf', 'plain']) await placeFile(at(name), content)
  t.match(attributesOf(at('conf')), access)
  t.strictSame(await readFile(at('conf')), content)
  t.not((await stat(at('plain'))).ino, ino)
})

await t.test('neighbours stay, and a name may be as long as the system allows', async (t) => {
  const at = folderOf(t, { 'conf.new': 'mine' })
  const long = 'x'.repeat(255)
  for (const name of ['conf', long]) await placeFile(at(name), content)
  t.strictSame((await readdir(at(''))).sort(), ['conf', 'conf.new', long])
  t.equal(await readFile(at('conf.new'), 'utf8'), 'mine')
})

await t.test(
  'a draft is hidden and private, and only a clean-up of its own file removes it',
  async (t) => {
    const at = folderOf(t)
    const interrupted = replaceWithDraft(at('conf'), async (_draft, folder) => {
      await removeDrafts(at('other'))
      await replaceFile(at('conf'), 'of another replica')
      t.match(path.basename(folder), /^\./)
      t.equal((await modeOf(folder)) & 0o777, 0o700)
      await removeDrafts(at('conf'))
      t.strictSame(await readdir(at('')), ['conf'])
    })
    await t.rejects(interrupted, /ENOENT.*rename/)
  },
)

await t.test('hard links stay one file', async (t) => {
  const at = folderOf(t)
  await link(at('conf'), at('in-jail'))
  await chmod(at('conf'), 0o400)
  await placeFile(at('conf'), content, 0o440)
  t.strictSame([await readFile(at('in-jail')), await modeOf(at('in-jail'))], [content, 0o440])
})

await t.test('a link to a missing file stays, also when the file is removed again', async (t) => {
  const at = folderOf(t)
  await symlink('real', at('link'))
  await placeFile(at('link'), content)
  t.strictSame(await readFile(at('real')), content)
  const memory = await AgentMemory.open(at('memory'), [])
  await memory.keepFormer([{ to: at('link'), bytes: null, mode: undefined }])
  await putBack(memory)
  t.equal(await readlink(at('link')), 'real')
  await t.rejects(stat(at('real')))
})

await t.test('a pipe is neither read nor replaced', async (t) => {
  const pipe = folderOf(t)('pipe')
  execFileSync('mkfifo', [pipe])
  await t.rejects(placeFile(pipe, content), /not a regular file/)
  const memory = await AgentMemory.open(pipe, [])
  t.equal(memory.loss, 'cannot be read')
  await memory.keepFormer([])
  t.ok((await lstat(pipe)).isFIFO())
})

await t.test('the memory gives a binary file back byte for byte', async (t) => {
  const at = folderOf(t)
  const memory = await AgentMemory.open(at('memory'), [])
  memory.learnTaken([{ to: 'key', text: '', bytes: content, hasSecret: true }])
  await memory.keep()
  t.strictSame((await AgentMemory.open(at('memory'), [])).taken('key'), content)
})
