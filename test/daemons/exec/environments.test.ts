import t from 'tap'
import { markSealed } from '../../../src/client/api/secrets/sealed-mark.js'
import { generateIdentity, sealJson, sealValue } from '../../../src/client/api/index.js'
import { canRunCode } from '../../../src/domain/formats/settings/code-names.js'
import {
  ProgramEnvironments,
  type EnvironmentOptions,
} from '../../../src/daemons/exec/environments.js'
import { variableBytesMax } from '../../../src/domain/formats/settings/deliver.js'
import type { Json } from '../../../src/core/signing/index.js'

const usual = { prefix: '/p/', command: ['x'], inherited: {}, allowed: [], identity: undefined }

async function of(
  values: Readonly<Record<string, Json>>,
  options: Partial<EnvironmentOptions> = {},
): Promise<Record<string, string>> {
  const given = Object.entries(values).map(([name, value]) => [`/p/${name}`, value] as const)
  return Object.fromEntries(await new ProgramEnvironments({ ...usual, ...options }).of(given))
}

await t.test('settings replace inherited variables, and the identity is not named', async (t) => {
  const inherited = { PORT: '1', PATH: '/bin', COUNTERSIGN_IDENTITY: 'shop.identity' }
  t.strictSame(await of({ PORT: 2 }, { inherited }), { PORT: '2', PATH: '/bin' })
})

await t.test('an environment is made again only if a path or a value differs', async (t) => {
  const environments = new ProgramEnvironments(usual)
  const make = (values: Record<string, Json>) => environments.of(Object.entries(values))
  t.equal(await make({ '/p/A': 1 }), await make({ '/p/A': 1 }))
  t.strictSame(Object.fromEntries(await make({ '/p/A': 2 })), { A: '2' })
  t.strictSame(Object.fromEntries(await make({ '/p/B': 2 })), { B: '2' })
  t.strictSame(Object.fromEntries(await make({ '/p/B': 2, '/p/C': 3 })), { B: '2', C: '3' })
  for (const time of ['first', 'second']) {
    await t.rejects(make({ '/p/PATH': 1 }), { message: /--allow PATH/ }, `a ${time} time`)
  }
})

await t.test('a name that runs code needs to be allowed', async (t) => {
  const names =
    'LD_PRELOAD DYLD_X PATH npm_config_prefix NODE_OPTIONS BASH_ENV PYTHONPATH JAVA_TOOL_OPTIONS'
  for (const name of names.split(' ')) t.ok(canRunCode(name), name)
  const harmless = ['LDAP_URL', 'DATA_PATH', 'NODE_ENV', 'PORT', 'path', 'env', 'home']
  for (const name of harmless) t.notOk(canRunCode(name, 'linux'), name)
  t.ok(canRunCode('Path', 'win32'))
  await t.rejects(of({ 'LD/PRELOAD': 'a' }), { message: /--allow LD_PRELOAD/ })
  t.strictSame(await of({ PATH: '/opt' }, { allowed: ['PATH'] }), { PATH: '/opt' })
})

await t.test('what cannot be an environment is refused', async (t) => {
  const longest = 'x'.repeat(variableBytesMax - 3)
  t.equal((await of({ A: longest }))['A'], longest)
  await t.rejects(of({ A: `${longest}x` }), { message: /A is longer/ })
  const many = Object.fromEntries(Array.from('ABCDEFGHI', (name) => [name, longest]))
  await t.rejects(of(many), { message: /narrower prefix/ })
  await t.rejects(of({ A: 'a\0b' }), { message: /NUL/ })
  await t.rejects(of({ 'A/B': 1, A_B: 2 }), { message: /A_B/ })
  await t.rejects(of({}), { message: /Nothing/ })
})

await t.test('a secret is opened, or refused', async (t) => {
  const { secret: identity, recipient } = await generateIdentity()
  const sealed = await sealValue('/p/TOKEN', 'quince', [{ name: 'shop', recipient }])
  const TOKEN = markSealed({ ciphertext: sealed.ciphertext, keyReference: sealed.keyReference })
  t.strictSame(await of({ TOKEN }, { identity }), { TOKEN: 'quince' })
  await t.rejects(of({ TOKEN }), { message: /--identity/ })
  await t.rejects(of({ MOVED: TOKEN }, { identity }), { code: 'CANNOT_OPEN' })
})

await t.test(
  'a plain value that looks sealed is not opened, and neither is a layout',
  async (t) => {
    const { secret: identity, recipient } = await generateIdentity()
    const services = [{ name: 'shop', recipient }]
    const A = { ...(await sealValue('/p/A', 'quince', services)) }
    t.strictSame(Object.keys(await of({ A }, { identity })), ['A_ciphertext', 'A_keyReference'])
    const layout = markSealed(await sealJson('/p/~layout', { float: ['/N'] }, services))
    t.strictSame(await of({ N: 1, '~layout': layout }, { identity }), { N: '1' })
  },
)

await t.test(
  'beside a local port, flags are no variables and no setting replaces its own',
  async (t) => {
    const portVariables = { OFREP_ENDPOINT: 'ours' }
    const flags = { 'flags/a': 'x'.repeat(variableBytesMax), 'public-flags/a': true }
    const made = await of({ ...flags, flagship: 1, OFREP_ENDPOINT: 'theirs' }, { portVariables })
    t.strictSame(made, { flagship: '1', OFREP_ENDPOINT: 'ours' })
    await t.rejects(of({ ...flags, 'flags/a/b': 1 }, { portVariables }), {
      message: /value and a folder/,
    })
  },
)
