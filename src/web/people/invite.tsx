/** Invites a colleague, or another key of a member. The inviter signs what the form shows, and gets a link. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { isId, limits } from '../../core/approval/index.js'
import { isLoopback } from '../../base/address.js'
import {
  encodeInvitation,
  invitationLimits,
  invitationLink,
  signedTermsOf,
  signInvitation,
  type InvitationTerms,
} from '../../client/api/invitations/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import { refuseInviter, subjectText } from '../../tasks/people/index.js'
import { addressOf } from '../addresses.js'
import { failureOf, postJson } from '../http.js'
import { CannotSign, useObstacles } from '../keys/can-sign.js'
import { useSigner, type PageSigner } from '../keys/signer.js'
import { useLogin } from '../login/login.js'
import { namedRestores } from '../named-restores.js'
import { Empty, FailureNote } from '../parts/answered.js'
import { Field, Notice, Panel, submitTo } from '../parts/layout.js'
import { Age } from '../parts/time.js'
import { useAttempt, valueIn } from '../settled.js'
import { GroupChoices } from './group-choices.js'
import type { TaskProps } from './identity-proposal.js'
import { asClientSigner, InvitationsOf, readInvitations } from './invitations.js'
import type { PeopleCluster } from './read-cluster.js'

type Subject = Pick<InvitationTerms, 'adds' | 'id' | 'groups'>

const dayMs = 86_400_000

const lives = [
  ['1 hour', dayMs / 24],
  ['1 day', dayMs],
  ['7 days', invitationLimits.lifeMsMax],
] as const

export function Invite({ cluster }: { readonly cluster: PeopleCluster }) {
  const { groups, people } = cluster.found
  const { issuer } = useLogin()
  const [id, setId] = useState('')
  const [chosen, choose] = useState<readonly string[]>([])
  const subject = { adds: 'person', id: id.trim(), groups: [...chosen].sort() } as const
  const problem = problemOf(subject, cluster)
  return (
    <div class="stack people-form">
      {issuer !== undefined && (
        <Panel title="With a login, no invitation is needed">
          <div class="stack">
            <p>
              A colleague who can log in at {new URL(issuer).host} needs only this page’s address.
              They log in and ask to join. You then see them under People, and choose their groups.
            </p>
            <Copyable label="Address of this page" text={addressOf('/')} />
          </div>
        </Panel>
      )}
      <InvitationForm {...{ cluster, subject }} isSound={problem === null}>
        {(isChecked) => (
          <>
            <Field
              label="Name"
              hint="A short name such as erin or erin-li. It stands beside all that they sign, and cannot change."
              problem={isChecked ? problem : null}
            >
              <input
                value={id}
                maxLength={limits.idLengthMax}
                autocapitalize="none"
                autocomplete="off"
                spellcheck={false}
                aria-required
                aria-invalid={isChecked && problem !== null}
                onInput={({ currentTarget }) => setId(currentTarget.value)}
              />
            </Field>
            <GroupChoices {...{ groups, people, chosen, choose }} />
          </>
        )}
      </InvitationForm>
    </div>
  )
}

function problemOf({ id, groups }: Subject, { found }: PeopleCluster): string | null {
  if (!isId(id)) return 'Use only small letters a to z, digits and “-”, as in erin-li.'
  const known = found.governed.person(id)
  if (known?.status === 'removed') return `${id} was removed, and a name cannot be used again.`
  if (known !== undefined) return `${id} is a member already. Choose another name.`
  const { groupsMax } = invitationLimits
  return groups.length > groupsMax ? `Choose at most ${groupsMax} groups.` : null
}

export function InviteKey({ cluster, person: { id, kind } }: TaskProps) {
  if (kind !== 'human')
    return <Empty>A program’s key is made on its own machine, in a terminal.</Empty>
  return (
    <div class="stack people-form">
      <InvitationForm cluster={cluster} subject={{ adds: 'key', id, groups: [] }} isSound>
        {() => (
          <p>
            This makes a link with which <strong>{id}</strong> creates a key on another device.
            Their present keys stay.
          </p>
        )}
      </InvitationForm>
    </div>
  )
}

interface Made {
  readonly terms: InvitationTerms
  readonly link: string
}

function InvitationForm({
  cluster,
  subject,
  isSound,
  children,
}: {
  readonly cluster: PeopleCluster
  readonly subject: Subject
  readonly isSound: boolean
  /** The fields. They show their problems only once the user has tried to sign. */
  readonly children: (isChecked: boolean) => ComponentChildren
}) {
  const signer = useSigner()
  const obstacle = useObstacles()('propose')
  const [lifeMs, setLifeMs] = useState<number>(dayMs)
  const [isChecked, setChecked] = useState(false)
  const [made, setMade] = useState<Made | null>(null)
  const { attempt, isBusy, failure } = useAttempt()
  if (made !== null) return <Link {...made} />
  const offer = { ...subject, clusterId: cluster.clusterId, notAfter: 0 }
  const refusal =
    signer !== null && obstacle === null ? whyMayNotInvite(cluster, signer, offer) : null
  const sign = (): void => {
    setChecked(true)
    if (signer === null || !isSound || isBusy) return
    attempt(async () =>
      setMade(await makeLink({ ...offer, notAfter: Date.now() + lifeMs }, signer)),
    )
  }
  return (
    <>
      <form class="panel stack" onSubmit={submitTo(sign)}>
        <CannotSign obstacle={obstacle} to="invite" />
        {refusal !== null && <Notice tone="warn">You may not invite. {refusal}</Notice>}
        {children(isChecked)}
        <Field label="The link works for">
          <select
            value={lifeMs}
            onChange={({ currentTarget }) => setLifeMs(Number(currentTarget.value))}
          >
            {lives.map(([text, ms]) => (
              <option key={ms} value={ms}>
                {text}
              </option>
            ))}
          </select>
        </Field>
        {failure !== null && <FailureNote failure={failure} />}
        <p class="buttons">
          <button type="submit" class="first" disabled={obstacle !== null || refusal !== null}>
            {isBusy ? 'Signing …' : 'Sign and get the link'}
          </button>
          <span class="quiet">The link only lets them ask. Others still have to approve.</span>
        </p>
      </form>
      {signer !== null && obstacle === null && (
        <InvitationsOf cluster={cluster} keys={[signer]} title="Your open invitations" />
      )}
    </>
  )
}

function whyMayNotInvite(
  { found }: PeopleCluster,
  { person, keyId }: PageSigner,
  offer: Omit<InvitationTerms, 'keyId'>,
): string | null {
  try {
    // While the name is being typed, any valid one stands for it.
    refuseInviter(found, person, { ...offer, keyId, id: isId(offer.id) ? offer.id : 'colleague' })
    return null
  } catch (thrown) {
    return escapeLine(plainWords(failureOf(thrown).message))
  }
}

async function makeLink(offer: Omit<InvitationTerms, 'keyId'>, signer: PageSigner): Promise<Made> {
  const { pins } = await readInvitations(signer.keyId)
  const invitation = await signInvitation(
    { ...pins, restores: namedRestores() },
    offer,
    asClientSigner(signer),
  )
  // The nodes get only the public part. With it, the invitation can be withdrawn before it is used.
  valueIn(await postJson('/invitations', { terms: signedTermsOf(invitation) }))
  return {
    terms: invitation.terms,
    link: invitationLink(addressOf('/'), encodeInvitation(invitation)),
  }
}

function Link({ terms, link }: Made) {
  const { id, notAfter } = terms
  const top = useRef<HTMLDivElement>(null)
  useEffect(() => top.current?.focus(), [])
  return (
    <div ref={top} class="panel stack people-link" tabIndex={-1}>
      <h2>Send {id} this link, privately</h2>
      <Copyable label="Link of the invitation" text={link} />
      <p class="quiet">
        It is for {subjectText(terms)}, and expires <Age ms={notAfter} />. It is shown only now.
      </p>
      {isLoopback(location.hostname) && (
        <Notice tone="warn">
          This page is open at {location.hostname}, so the link works only on this machine.
        </Notice>
      )}
      <ol class="key-steps">
        <li>{id} opens the link and creates a passkey. Their page then shows a fingerprint.</li>
        <li>
          Their request appears under <a href="#/people">People</a>. Compare the fingerprint in
          person or in a call, and propose it.
        </li>
        <li>Colleagues approve that change.</li>
      </ol>
    </div>
  )
}

function Copyable({ label, text }: { readonly label: string; readonly text: string }) {
  const [outcome, setOutcome] = useState('')
  const field = useRef<HTMLInputElement>(null)
  const copy = async (): Promise<void> => {
    field.current?.select()
    try {
      await navigator.clipboard.writeText(text)
      setOutcome('Copied.')
    } catch {
      setOutcome('It is selected. Copy it with your keyboard.')
    }
  }
  return (
    <div class="people-copy">
      <input
        ref={field}
        class="code"
        readOnly
        aria-label={label}
        value={text}
        onFocus={({ currentTarget }) => currentTarget.select()}
      />
      <button type="button" class="first" aria-label={`Copy: ${label}`} onClick={() => void copy()}>
        Copy
      </button>
      <p role="status">{outcome}</p>
    </div>
  )
}
