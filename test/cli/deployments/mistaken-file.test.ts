import path from 'node:path'
import t from 'tap'
import { mistakeIn } from '../../../src/cli/deployments/mistaken-file.js'

const digest = (n: number) => `sha256:${n.toString(16).padStart(64, '0')}`

await t.test(
  'a file that only names a digest is refused, and a doubtful one gets a warning',
  async (t) => {
    const refused = {
      'image.digest': `${digest(1)}\n`,
      'windows.txt': Buffer.from(`\ufeffregistry.example/web:1@${digest(1)}\r\n`, 'utf16le'),
      'hex.txt': digest(1).slice(7),
      'quoted.txt': `"${digest(1)}"`,
      'refs.txt': `a@${digest(1)}\nb@${digest(2)}\n`,
      'metadata.json': JSON.stringify({ 'containerimage.digest': digest(1) }, null, 2),
    }
    const warned = {
      empty: '',
      SHA256SUMS: `${digest(1).slice(7)}  app.tar\n`,
      'all.yaml': 'apiVersion: v1\nkind: Pod\n',
    }
    const plain = {
      'app.tar': Buffer.from([0, 255]),
      Dockerfile: `FROM a@${digest(1)}\n`,
      blank: '\n',
    }
    const folder = t.testdir({ ...refused, ...warned, ...plain })
    const mistake = (name: string) => mistakeIn(path.join(folder, name), name)
    for (const name of Object.keys(refused)) {
      await t.rejects(
        mistake(name),
        { code: 'INPUT_INVALID', details: { next: /countersign gate / } },
        name,
      )
    }
    for (const name of Object.keys(warned)) t.type(await mistake(name), 'string', name)
    for (const name of [...Object.keys(plain), 'no-file']) t.equal(await mistake(name), null, name)
  },
)
