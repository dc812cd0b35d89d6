/** Proposes a colleague who has logged in. The proposer chooses the groups. */
import { useState } from 'preact/hooks'
import { documentsIn } from '../../core/approval/index.js'
import { proposalOfLogin, type OpenedLoginRequest } from '../../client/api/invitations/index.js'
import type { LoginHolder } from '../../domain/logins/index.js'
import { Answered } from '../parts/answered.js'
import { Notice } from '../parts/layout.js'
import { GroupChoices } from '../people/group-choices.js'
import { editOf } from '../values/edits.js'
import { nodeClient } from '../node-client.js'
import { useSettled } from '../settled.js'
import { ProposalForm } from '../values/proposal-form.js'
import { ConfirmedKey } from './confirmed-key.js'

interface Props {
  readonly request: OpenedLoginRequest
  readonly issuer: string
  readonly login: LoginHolder
  readonly isContested: boolean
}

export function ProposeLogin({ request, issuer, login, isContested }: Props) {
  const { email, isVerified } = login
  const entries = useSettled(async () => {
    const lists = await Promise.all([
      nodeClient.list('/sys/groups/'),
      nodeClient.list('/sys/people/'),
    ])
    return lists.flatMap(({ value }) => value)
  }, request.keyId)
  const [chosen, setChosen] = useState<readonly string[]>([])
  const [isDone, setDone] = useState(false)
  const intro = (
    <>
      {isVerified ? (
        <p>
          {issuer} confirms that <strong>{email}</strong> logged in and asks to join as{' '}
          <strong>{request.person}</strong>. Go on only if you expect that colleague.
        </p>
      ) : (
        <>
          <p>
            Somebody logged in at {issuer} and asks to join as <strong>{request.person}</strong>.
            The provider has not verified their address <strong>{email}</strong>. Ask them for the
            fingerprint, in person or in a call. Go on only if it is:
          </p>
          <p>
            <code class="key-code">{request.shortCode}</code>
          </p>
        </>
      )}
      {isContested && (
        <Notice tone="warn">
          Another request has the same id or address. Go on only if their page shows the fingerprint{' '}
          <code>{request.shortCode}</code>.
        </Notice>
      )}
    </>
  )
  return (
    <Answered answer={entries}>
      {(found) => {
        const under = (prefix: string) => found.filter(({ path }) => path.startsWith(prefix))
        const ofGroups = under('/sys/groups/')
        const groups = documentsIn('group', ofGroups)
        const people = documentsIn('person', under('/sys/people/'))
        const joined = groups.filter(({ name }) => chosen.includes(name))
        const { ops, title } = proposalOfLogin(request, login, joined)
        // With the revisions that were read here, the preview warns if a group has changed in the meantime.
        const edits = ops.map((op) => ({
          ...editOf(op),
          seenRevision: ofGroups.find(({ path }) => path === op.path)?.modRevision ?? 0,
        }))
        const fixed = {
          ops: [],
          asserts: [],
          dependsOn: [],
          title,
          idToken: request.signed.idToken,
        }
        return isDone ? (
          <ConfirmedKey.Provider value={isVerified ? request.keyId : undefined}>
            <ProposalForm {...{ fixed, edits }} isFixed>
              {intro}
            </ProposalForm>
          </ConfirmedKey.Provider>
        ) : (
          <div class="panel stack">
            {intro}
            <GroupChoices {...{ groups, people, chosen }} choose={setChosen} />
            <p class="buttons">
              <button type="button" class="first" onClick={() => setDone(true)}>
                Continue
              </button>
            </p>
          </div>
        )
      }}
    </Answered>
  )
}
