// @integration
/** Histories that have shown a fault. They are written down, so that they outlive the generator. */
import t, { type Test } from 'tap'
import { featureLevelMax } from '../../../../../src/core/approval/index.js'
import { writesOf } from '../natures.js'
import type { Action, Write } from '../vocabulary.js'
import { readers, type Reader } from './readers.js'
import { playActions } from './simulate-readers.js'

const crash = { word: 'crash' } as const
const wait = { word: 'wait' } as const
const short = { lastsMs: 300_000 }
const long = { lastsMs: 600_000 }
const write = (text: string, more?: Partial<Write>): Action => ({
  word: 'write',
  kind: 'change',
  writes: writesOf(text),
  ...more,
})
const rewrite = (text: string): Action => ({ word: 'rewrite', paths: [...writesOf(text).keys()] })

async function check(
  t: Test,
  some: readonly Reader[],
  actions: readonly Action[],
  excuses: readonly string[] = [],
): Promise<void> {
  const founding = { foundedAt: featureLevelMax, featureLevel: featureLevelMax, readers: some }
  const { findings, story } = await playActions(founding, () => actions)
  t.strictSame([...findings.broken], [], { story })
  t.strictSame([...findings.excused], excuses)
  t.equal(story.filter((line) => line.startsWith('#')).length, actions.length, { story })
}

await t.test('changes arrive after the correction of a bad value is rolled back', async (t) => {
  for (const word of ['rollback', 'inverse'] as const) {
    for (const [name, correction] of Object.entries({ 'vault/key': '', PORT: '1' })) {
      const history = [
        write('payments/PORT=1 payments/db/host=1'),
        write(`payments/${name}=foreign`),
        write(`payments/${name}=${correction}`),
        crash,
        { word, index: 3 },
        write('payments/db/host=4'),
        crash,
      ]
      await check(t, [readers.payments], history)
    }
  }
})

await t.test('a value that ends under a held-back change does not stand in for it', async (t) => {
  const history: Action[] = [
    write('payments/PORT=1 payments/db/host=1'),
    write('payments/db/host=2', short),
    write('payments/db/host=foreign'),
    wait,
    crash,
    { word: 'rollback', index: 3 },
    crash,
  ]
  await check(t, [readers.payments], history)
})

await t.test('temporary values of two services end under held-back temporary ones', async (t) => {
  const history: Action[] = [
    write('shop/PORT=1 shop/db/host=1 shop/vault/key=1 mail/PORT=1 mail/limit=1 mail/vault/key=1'),
    crash,
    write('shop/vault/key=2 shop/limit=2 mail/limit=2', short),
    write('mail/db/host=foreign mail/limit= mail/PORT=3', long),
    write('shop/limit=4', short),
    { word: 'inverse', index: 4 },
    write('mail/PORT=5', { kind: 'choice' }),
    write('mail/limit=6'),
    write('shop/2FA_ISSUER=7 shop/vault/key=7 shop/db=7 mail/limit=binary', long),
    wait,
    write('shop/NODE_OPTIONS=8 shop/PORT=8', short),
    crash,
  ]
  await check(t, [readers.mail, { ...readers.keyless, isCanary: true }], history)
})

await t.test(
  'a new replica starts although a restriction hides the first write of a bad value',
  async (t) => {
    const layout = '~layout=vault,PORT,limit'
    const history: Action[] = [
      write('shop/PORT=1 shop/limit=1'),
      write('mail/PORT=2 mail/limit=2 mail/db/host=2 mail/vault/key=2'),
      crash,
      write('shop/limit=3 mail/db/host=null mail/~layout=PORT,limit,vault'),
      { word: 'rollback', index: 3 },
      write(`shop/db/host=4 shop/vault/key=binary shop/PORT=null mail/PORT=4 mail/${layout}`),
      write('mail/limit=5 mail/~layout=limit,PORT,vault'),
      { word: 'rollback', index: 5 },
      rewrite('shop/PORT shop/limit shop/db/host'),
      rewrite('mail/PORT mail/limit mail/db/host mail/~layout'),
      rewrite('mail/vault/key'),
      rewrite('shop/vault/key'),
      { word: 'restriction', name: 'b', to: { paths: ['/prod/mail/vault/**'], people: [] } },
      write('shop/db/host= shop/limit= shop/~layout=vault,limit,PORT'),
      { word: 'inverse', index: 9 },
      crash,
    ]
    await check(t, [readers.shop, readers.mail], history, ['hidden earlier value'])
  },
)

await t.test(
  'a value that was rolled back under a held-back choice does not stand in',
  async (t) => {
    const history: Action[] = [
      write('shop/PORT=1 shop/limit=1'),
      write('shop/PORT=2 shop/limit=2'),
      write('shop/PORT=null', { kind: 'choice' }),
      { word: 'rollback', index: 2 },
      crash,
    ]
    await check(t, [readers.shop], history)
  },
)

const sharing = { ...readers.shop, isSharing: true }

await t.test('a bad shared change does not keep a later service from starting', async (t) => {
  const history = [write('shared/limit=1'), write('shared/db/host=null'), write('shop/PORT=3')]
  await check(t, [sharing], history)
})
