/** Random changes of who may sign, read and open what. */
import { keyDocument } from '../driver/keys.js'
import type { Ledger } from '../model/ledger.js'
import { matches } from '../model/terms.js'
import { humans, recipients, scopedService } from '../world.js'
import { edit, type Edit } from './contents.js'
import type { Dice } from './dice.js'

export function readersEdit(dice: Dice, { government }: Ledger): Edit {
  const name = dice.pick(['a', 'a', 'b'])
  const old = government.one('readers', name)
  if (old && dice.chance(0.15)) return edit('policy', `readers/${name}`, null)
  const document = {
    paths: old && dice.chance(0.6) ? old.paths : dice.chance(0.3) ? ['/prod/**'] : dice.globs(),
    people: dice.sample(humans, dice.int(0, 2)).sort(),
    groups: [dice.pick(['leads', 'leads', 'oncall'])],
  }
  // This takes no throw of the dice, so that the seeds give the same histories at the levels before.
  const isForMembers = government.level >= 18 && name === 'b' && document.people.length === 0
  return edit(
    'policy',
    `readers/${name}`,
    isForMembers ? { ...document, paths: ['/**'], members: true } : document,
  )
}

const spare = keyDocument('mallory', 'spare')
export const newKeyEdit = edit('identity', `keys/${spare.keyId}`, spare)

/** Ends what the person has signed, in one of the ways that there are. */
export function removalEdit(dice: Dice, { government }: Ledger, id: string): Edit {
  const key = keyDocument(id)
  return dice.pick([
    edit('identity', `keys/${key.keyId}`, { ...key, status: 'revoked' }),
    edit('identity', `people/${id}`, { ...government.one('people', id), status: 'suspended' }),
  ])
}

export function identityEdit(dice: Dice, { government }: Ledger): Edit {
  const person = dice.pick(government.all('people'))
  const name = dice.pick(['leads', 'oncall'])
  const key = keyDocument(person.id)
  const pipeline = government.one('people', 'pipeline')
  return dice.weighted([
    [
      2,
      edit('identity', `people/${person.id}`, {
        ...person,
        status: person.status === 'active' ? 'suspended' : 'active',
      }),
    ],
    [
      3,
      edit('identity', `groups/${name}`, {
        ...government.one('groups', name),
        members: dice.sample(humans, dice.int(3, 4)).sort(),
      }),
    ],
    [1, edit('identity', `keys/${key.keyId}`, { ...key, status: 'revoked' })],
    [1, edit('identity', `keys/${key.keyId}`, { ...key, uses: key.uses.slice(-1) })],
    [1, newKeyEdit],
    [pipeline ? 2 : 0, edit('identity', 'people/pipeline', { ...pipeline, scope: dice.globs() })],
    [
      pipeline ? 1 : 0,
      edit('identity', 'people/pipeline', { ...pipeline, sponsor: dice.pick(humans) }),
    ],
  ])
}

/** Its folders hold paths of the history. */
export function randomScope(dice: Dice): readonly string[] {
  const apart = dice.paths.filter((path) => !matches(['/prod/shop/*'], path))
  const paths = dice.sample(
    apart.length > 0 && dice.chance(0.6) ? apart : dice.paths,
    dice.pick([1, 1, 1, 2]),
  )
  return [...new Set(paths.map((path) => path.replace(/[^/]+$/, '**')))].sort()
}

/** The change that `invite --reads` proposes. */
export function invitationEdit(dice: Dice): Edit {
  const id = scopedService
  const key = keyDocument(scopedService)
  const scope = randomScope(dice)
  const member = { id, displayName: id, kind: 'service', status: 'active', scope }
  const service = { name: id, reads: scope, calls: [], recipient: recipients[0] }
  return {
    kind: 'identity',
    set: {
      ...edit('identity', `keys/${key.keyId}`, key).set,
      ...edit('identity', `people/${id}`, member).set,
      ...edit('identity', `services/${id}`, service).set,
    },
  }
}

export function scopeEdit(dice: Dice, { government }: Ledger): Edit {
  return edit('identity', `people/${scopedService}`, {
    ...government.one('people', scopedService),
    scope: dice.chance(0.4) ? ['/prod/shop/db/spare/**'] : randomScope(dice),
  })
}

/** Gives the service its first recipient, or the other one. */
export function recipientEdit({ government }: Ledger, name: string): Edit {
  const old = government.one('services', name)
  return edit('policy', `services/${name}`, {
    ...(old ?? { name, reads: ['/prod/**'], calls: [] }),
    recipient: recipients.find((one) => one !== old?.recipient),
  })
}
