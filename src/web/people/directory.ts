/** Reads everybody with their groups and keys, and keeps that current. */
import { useRef } from 'preact/hooks'
import { documentsIn, openStates, type Person, type PersonKey } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import type { KeyStanding } from '../../domain/queries/index.js'
import { shownKeyState } from '../../tasks/people/index.js'
import type { Answer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { useBeat } from '../parts/time.js'
import { useRefreshed, useSettled } from '../settled.js'
import { useLive } from '../store.js'

export interface MemberKey extends KeyStanding {
  readonly key: PersonKey
}

export interface DirectoryMember {
  readonly person: Person
  readonly groups: readonly string[]
  readonly keys: readonly MemberKey[]
}

export interface OpenPeopleChange {
  readonly changeId: string
  readonly title: string
}

export interface Directory {
  readonly members: readonly DirectoryMember[]
  /** The open changes of people, keys and groups. */
  readonly open: readonly OpenPeopleChange[]
  /** False while it has only the first members, without their keys. */
  readonly isComplete: boolean
}

/** Keys are listed by their id, so no row is complete before all have arrived. This many rows do not wait for that. */
const firstMembers = 100

/** The confirmation of a key is no change, so no event announces it. */
const askEveryMs = 10_000

export function useDirectory(): Answer<Directory> {
  const reader = useSigner()?.keyId ?? ''
  const version = useLive(({ nodeState }) => nodeState?.version)
  const beat = useBeat(askEveryMs)
  const last = useRef<{
    readonly stamp: string
    readonly members: readonly DirectoryMember[]
  } | null>(null)
  const first = useSettled(readFirstMembers, '')
  const isStarted = first.kind !== 'waiting'
  const whole = useRefreshed(async (): Promise<Directory | null> => {
    if (!isStarted) return null
    const [{ value: open }, { value: newest }] = await Promise.all([
      nodeClient.listChanges({ prefix: '/sys/', states: openStates }),
      nodeClient.listChanges({ prefix: '/sys/', limit: 1 }),
    ])
    // Most changes concern nobody's record, and must not make a large company be read again.
    const updates = [...open, ...newest].map(({ updatedIndex }) => updatedIndex)
    const stampOf = (members: readonly DirectoryMember[]): string =>
      [reader, ...updates, members.some(hasNewKey) && beat].join()
    if (last.current === null || last.current.stamp !== stampOf(last.current.members)) {
      const members = await readMembers()
      last.current = { stamp: stampOf(members), members }
    }
    return {
      members: last.current.members,
      open: open.filter(({ paths }) => paths.some((path) => aboutPeople.test(path))),
      isComplete: true,
    }
  }, [isStarted, version, reader, beat].join())
  if (whole.kind === 'failed') return whole
  return whole.kind === 'ready' && whole.value !== null ? { ...whole, value: whole.value } : first
}

const aboutPeople = /^\/sys\/(people|keys|groups)\//

const hasNewKey = ({ keys }: DirectoryMember): boolean =>
  keys.some(
    ({ state, countsFrom = 0 }) =>
      state === 'pending' || (state === 'waiting' && countsFrom <= Date.now()),
  )

async function readFirstMembers(): Promise<Directory> {
  return { members: await readPeople(firstMembers), open: [], isComplete: false }
}

async function readPeople(limit = Infinity): Promise<readonly DirectoryMember[]> {
  const [people, groups] = await Promise.all([
    nodeClient.list('/sys/people/', { limit }),
    nodeClient.list('/sys/groups/'),
  ])
  const memberships = groupedBy(
    documentsIn('group', groups.value).flatMap(({ name, members }) =>
      members.map((id) => ({ id, name })),
    ),
    ({ id }) => id,
  )
  return documentsIn('person', people.value).map((person) => ({
    person,
    groups: memberships.get(person.id)?.map(({ name }) => name) ?? [],
    keys: [],
  }))
}

async function readMembers(): Promise<readonly DirectoryMember[]> {
  const [members, entries] = await Promise.all([readPeople(), nodeClient.list('/sys/keys/')])
  const keys = groupedBy(
    entries.value.flatMap((entry) =>
      documentsIn('key', [entry]).map((key) => ({ key, standing: entry.key })),
    ),
    ({ key }) => key.person,
  )
  return members.map((member) => ({
    ...member,
    keys: (keys.get(member.person.id) ?? []).map(({ key, standing }) => ({
      ...standing,
      key,
      state: shownKeyState(key, member.person, standing),
    })),
  }))
}

export function matchesSearch({ person, groups }: DirectoryMember, search: string): boolean {
  const { id, displayName, accounts = [], sponsor = '' } = person
  const text = [id, displayName, sponsor, ...accounts, ...groups].join(' ').toLowerCase()
  return (search.toLowerCase().match(/\S+/g) ?? []).every((word) => text.includes(word))
}

/** Returns the pipelines and AI agents that this person sponsors. */
export function sponsoredBy({ members }: Directory, id: string): readonly string[] {
  return members.flatMap(({ person }) =>
    person.sponsor === id && person.status === 'active' ? person.id : [],
  )
}
