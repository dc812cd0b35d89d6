/** What a row of the list and the page of a member both show. */
import { isTrialKey, type Person, type PersonKey } from '../../core/approval/index.js'
import { keyKindText } from '../../domain/governance/index.js'
import { useSigner } from '../keys/signer.js'
import { Badge } from '../parts/badge.js'
import { capitalised } from '../parts/phrases.js'
import { Upcoming } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import type { Directory, DirectoryMember, MemberKey } from './directory.js'
import { MemberLink, taskLink } from './links.js'

/** The id comes first, because only it is unique: anybody can be given the display name of another. */
export function Identity({ of: person }: { readonly of: Person }) {
  const { id, status } = person
  const isOwn = useSigner()?.person === id
  return (
    <div class="people-identity">
      <span class={`people-initial ${person.kind}`} aria-hidden="true">
        {id.charAt(0)}
      </span>
      <div>
        <MemberLink id={id} /> {isOwn && <span class="tag">you</span>}{' '}
        {status === 'suspended' && <span class="tag warn">suspended</span>}
        <OtherNames of={person} />
      </div>
    </div>
  )
}

export function OtherNames({ of: { id, displayName, accounts = [] } }: { readonly of: Person }) {
  const names = [
    ...(displayName.toLowerCase() === id ? [] : [displayName]),
    // The account of a login is a hash, which tells a reader nothing.
    ...accounts.filter((one) => !one.startsWith('login:')).map((one) => one.replace(/^email:/, '')),
  ]
  if (names.length === 0) return null
  return (
    <p class="people-names">
      {names.map((name, at) => (
        <UserText key={at} of={name} />
      ))}
    </p>
  )
}

export function Groups({ of: { groups, person } }: { readonly of: DirectoryMember }) {
  if (groups.length === 0) {
    return <span class="quiet">{person.kind === 'human' ? 'None, so cannot approve' : 'None'}</span>
  }
  const show = { human: '', agent: 'pipelines', service: 'services' }[person.kind]
  return (
    <span class="people-groups">
      {groups.map((name) => (
        <a key={name} class="tag" href={linkTo(['people'], { show, q: name })}>
          {name}
        </a>
      ))}
    </span>
  )
}

export function Scope({ of: { scope = [] } }: { readonly of: Person }) {
  return (
    <div>
      {scope.length === 0 && <span class="quiet">No paths of its own</span>}
      {scope.map((glob) => (
        <p key={glob}>
          <code>
            <UserText of={glob} />
          </code>
        </p>
      ))}
    </div>
  )
}

export function Sponsor({
  of: { sponsor = '' },
  directory,
}: {
  readonly of: Person
  readonly directory: Directory
}) {
  const status = directory.members.find(({ person }) => person.id === sponsor)?.person.status
  return (
    <div>
      <MemberLink id={sponsor} />
      {status !== undefined && status !== 'active' && (
        <p>
          <Badge tone="warn">{status}, so this cannot propose</Badge>{' '}
          <a href={taskLink('hand-over', { id: sponsor })}>Choose a new sponsor</a>
        </p>
      )}
    </div>
  )
}

export function kindOfKey(key: PersonKey, owner: Person): string {
  return capitalised(isTrialKey(key, owner) ? 'trial key' : (keyKindText(key) ?? 'software key'))
}

export function KeyState({ of: { state, countsFrom } }: { readonly of: MemberKey }) {
  switch (state) {
    case 'active':
      return <Badge tone="good">active</Badge>
    case 'revoked':
      return <Badge>revoked</Badge>
    case 'pending':
      return <Badge tone="warn">not acknowledged yet</Badge>
    case 'waiting':
      return (
        <Badge tone="open">
          cooling off
          {countsFrom !== undefined && (
            <>
              , can approve <Upcoming ms={countsFrom} />
            </>
          )}
        </Badge>
      )
  }
}

export function KeySummary({ keys, person }: Pick<DirectoryMember, 'keys' | 'person'>) {
  const current = keys.filter(({ state }) => state !== 'revoked')
  const revoked = keys.length - current.length
  return (
    <div>
      {current.length === 0 && (
        <p>
          <Badge tone="warn">no key</Badge>
        </p>
      )}
      {current.map((one) => (
        <p key={one.key.keyId} class="row">
          {kindOfKey(one.key, person)} <KeyState of={one} />
        </p>
      ))}
      {revoked > 0 && <p class="quiet small">{revoked} revoked</p>}
    </div>
  )
}
