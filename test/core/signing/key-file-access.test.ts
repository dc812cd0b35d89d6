/** Key files that are mounted for a service. */
import { chmod, mkdir, symlink } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { whyExposed } from '../../../src/core/signing/key-file-access.js'
import { generateSigner, readKeyFile, writeKeyFile } from '../../../src/core/signing/key-file.js'

await t.test(
  'a Kubernetes Secret is read through its links, unless others can write it',
  async (t) => {
    const volume = t.testdir()
    const signer = generateSigner()
    const version = '..2026_01_31_12_00_00.123'
    const file = path.join(volume, 'key.pem')
    await mkdir(path.join(volume, version))
    await writeKeyFile(path.join(volume, version, 'key.pem'), signer)
    await symlink(version, path.join(volume, '..data'))
    await symlink('..data/key.pem', file)
    for (const mode of [0o644, 0o440, 0o400]) {
      await chmod(file, mode)
      t.equal((await readKeyFile(file)).keyId, signer.keyId, mode.toString(8))
    }
    await chmod(file, 0o664)
    await t.rejects(readKeyFile(file), /other users can access it/)
  },
)

await t.test('elsewhere, root may share a key with one group', async (t) => {
  const why = (mode: number, uid: number) => whyExposed('key.pem', { mode, uid }, 1000)
  t.equal(await why(0o440, 0), null)
  t.equal(await why(0o640, 0), null)
  t.match(await why(0o644, 0), /mode 0644.*fsGroup/)
  t.match(await why(0o460, 0), /mode 0460/)
  t.match(await why(0o440, 1000), /chmod 600/)
  t.match(await why(0o440, 1001), /mode 0440/)
})
