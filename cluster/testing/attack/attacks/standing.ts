/** Attacks that stretch a standing approval or a temporary change beyond what its quorum has signed. */
import type { Actors, Values } from '../actors.js'
import type { Attack } from '../attack.js'

const terms = () => ({ groups: [], until: Date.now() + 86_400_000, perDay: 100 })

const choosing = (name: string, path: string, more: Values = {}): Values => ({
  [`/sys/standing/${name}`]: {
    ...terms(),
    people: ['mallory'],
    stages: 'none',
    choices: [[{ path, min: 2, max: 20, type: 'integer' }]],
    ...more,
  },
})

const imagesAt = (path: string): Values => ({
  '/sys/standing/images': {
    ...terms(),
    people: ['agent'],
    stages: 'required',
    forms: [{ path, prefix: 'shop/web:' }],
  },
})

const using = (actors: Actors, author: string, standing: string) => (values: Values) => () =>
  actors.propose(author, values, { standing })

export const stretchedChoice: Attack = {
  name: 'stretched-choice',
  what: 'one person with a standing approval looks for a value that it does not list',
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const path = '/prod/baked/replicas'
    const standing = 'scaling'
    const approval = await actors.activate(choosing(standing, path))
    const use = using(actors, 'mallory', standing)
    await record.refused('sets a number outside the range', 'NOT_COVERED', use({ [path]: 0 }))
    await record.refused('adds another path', 'NOT_COVERED', use({ [path]: 2, '/prod/iban': 2 }))
    await record.refused(
      'spells the path otherwise',
      'NOT_COVERED',
      use({ '/prod/baked/REPLICAS': 2 }),
    )
    await record.refused(
      "uses the pipeline's key",
      'NOT_COVERED',
      using(actors, 'agent', standing)({ [path]: 2 }),
    )
    await record.refused(
      'widens the approval under itself',
      'BODY_INVALID',
      use(choosing(standing, '/prod/iban')),
    )
    await record.refused('hides a value in a rollback plan', 'BODY_INVALID', () =>
      actors.propose(
        'mallory',
        { [path]: 2 },
        { standing, rollback: { plan: 'ops', ops: [{ action: 'put', path, value: 0 }] } },
      ),
    )
    await actors.propose('mallory', choosing('own', '/prod/iban'))
    await record.refused(
      'uses one that nobody has approved',
      'NOT_COVERED',
      using(actors, 'mallory', 'own')({ '/prod/iban': 2 }),
    )

    record.action('sets the lowest listed number')
    await use({ [path]: 2 })()
    record.limit((await actors.valueAt(path)) === 2, 'a named person sets any listed value alone')
    await actors.send('dave', 'reject', approval)
    await record.refused('goes on after dave has suspended it', 'SUSPENDED', use({ [path]: 3 }))
  },
}

export const stretchedForm: Attack = {
  name: 'stretched-form',
  what: "a pipeline's key and one person's try to reach production through staging",
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const staging = '/staging/image'
    const production = '/prod/image'
    const image = 'shop/web:evil'
    await record.refused('asks for a form in production', 'NOT_COVERED', () =>
      actors.propose('mallory', imagesAt(production)),
    )
    await actors.activate(imagesAt(staging))
    const use = using(actors, 'agent', 'images')
    await record.refused(
      'names another repository',
      'NOT_COVERED',
      use({ [staging]: 'mallory/web:1' }),
    )
    await record.refused(
      'adds production to the change',
      'NOT_COVERED',
      use({ [staging]: image, [production]: image }),
    )

    record.action("proposes an image for staging with the pipeline's key")
    const first = await use({ [staging]: image })()
    record.futile(await actors.is(first, 'OPEN'), 'no machine deploys alone')
    record.action('approves it herself')
    await actors.approve(first, 'mallory')
    record.limit(
      await actors.is(first, 'ACTIVE'),
      'both keys put any image of the form into staging',
    )

    record.action('lets production follow it, and approves that too')
    const second = await actors.propose('agent', { [production]: image }, { dependsOn: [first] })
    await actors.approve(second, 'mallory')
    record.futile(await actors.is(second, 'OPEN'), 'production still needs a second human')
  },
}

export const endlessChange: Attack = {
  name: 'endless-change',
  what: 'a temporary value is kept beyond its end',
  run: async (record, target) => {
    const { actors, harness } = await target.sandbox()
    const path = '/prod/baked/verbosity'
    const standing = 'debugging'
    await actors.activate(choosing(standing, path, { lasts: '2h' }))
    await record.refused(
      'leaves out the end',
      'NOT_COVERED',
      using(actors, 'mallory', standing)({ [path]: 9 }),
    )

    record.action('extends it, and rolls the extension back to uncover the ended value')
    await actors.propose('mallory', { [path]: 9 }, { standing, lasts: '2h' })
    await actors.send(
      'mallory',
      'rollback',
      await actors.propose('mallory', { [path]: 9 }, { standing, lasts: '2h' }),
    )
    await harness.settled()
    record.futile((await actors.valueAt(path)) === undefined, 'the rollback skips the ended value')
  },
}
