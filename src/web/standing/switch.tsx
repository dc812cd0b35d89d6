/** Creates a switch for a path, or renews or removes one, with the code of `allow`. */
import { useState } from 'preact/hooks'
import { isId, standingPathOf, type StandingApproval } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { readStandingApprovals } from '../../client/api/in-browser.js'
import { readTerms, type TermOptions } from '../../client/changes/index.js'
import { asJson } from '../../core/signing/index.js'
import { standingText, stepsTexts } from '../../domain/governance/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { CannotSign, useObstacles } from '../keys/can-sign.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { Advice } from '../parts/advice.js'
import { Answered, FailureNote } from '../parts/answered.js'
import { Field, Notice, PageHeader, submitTo } from '../parts/layout.js'
import { TwoSteps } from '../parts/two-steps.js'
import { shortTimeText } from '../parts/replicas.js'
import { Related } from '../related/related.js'
import { linkTo, type Query } from '../routes.js'
import { useAttempt, useSettled } from '../settled.js'
import { ComposedProposal } from '../values/composed-proposal.js'
import { ProposalForm } from '../values/proposal-form.js'
import { SwitchFields } from './switch-fields.js'
import {
  draftOf,
  optionsOf,
  readSubject,
  type SwitchSubject,
  type SwitchDraft,
} from './switch-draft.js'

export function Switch({ query }: { readonly query: Query }) {
  const { path, renew, remove } = query
  if (remove !== undefined) return <Removal name={remove} />
  const subject = renew === undefined ? path : standingPathOf(renew)
  return (
    <>
      <PageHeader
        title={renew === undefined ? 'New switch' : `Renew the switch ${escapeLine(renew)}`}
        trail={<a href={linkTo(['standing'])}>Switches</a>}
      >
        {path !== undefined && <code>{escapeLine(path)}</code>}
      </PageHeader>
      {subject === undefined ? (
        <PathForm />
      ) : (
        <div class="stack">
          <Related to={{ path: subject }} />
          <Started query={query} />
        </div>
      )}
    </>
  )
}

function Removal({ name }: { readonly name: string }) {
  const title = `Remove the switch ${escapeLine(name)}`
  const ops = [{ action: 'delete', path: standingPathOf(name) } as const]
  const found = useSettled(async () => {
    const approval = (await readStandingApprovals(nodeClient)).find((one) => one.name === name)
    if (approval === undefined) throw badInput(`There is no switch ${escapeLine(name)}.`)
    return approval
  }, useSigner()?.keyId ?? '')
  return (
    <>
      <PageHeader title={title} trail={<a href={linkTo(['standing'])}>Switches</a>} />
      <Answered answer={found}>
        {({ document }) => (
          <ProposalForm fixed={{ ops, asserts: [], dependsOn: [], title }} edits={[]} isFixed>
            <Terms document={document} />
            <p>
              It can be used until this is approved, unless you{' '}
              <a href={linkTo(['standing'], { q: name })}>suspend it</a>. The values that it has set
              stay.
            </p>
          </ProposalForm>
        )}
      </Answered>
    </>
  )
}

function PathForm() {
  const [path, setPath] = useState('')
  const open = (): void => location.assign(linkTo(['switch'], { path: path.trim() }))
  return (
    <form class="panel stack switch-form" onSubmit={submitTo(open)}>
      <Field
        label="Path of the value"
        hint={
          <>
            Or open it under <a href={linkTo(['values'])}>Values</a> or{' '}
            <a href={linkTo(['flags'])}>Flags</a>, and create the switch from there.
          </>
        }
      >
        <input
          class="code"
          placeholder="/prod/shop/log_level"
          autocapitalize="off"
          spellcheck={false}
          required
          value={path}
          onInput={({ currentTarget }) => setPath(currentTarget.value)}
        />
      </Field>
      <p>
        <button type="submit" class="first">
          Continue
        </button>
      </p>
    </form>
  )
}

function Started({ query }: { readonly query: Query }) {
  const subject = useSettled(() => readSubject(query), useSigner()?.keyId ?? '')
  return (
    <Answered answer={subject}>
      {(found) => <SwitchForm subject={found} isKill={query['kind'] === 'kill'} />}
    </Answered>
  )
}

interface Composed {
  readonly name: string
  readonly document: StandingApproval
  readonly remarks: readonly string[]
}

async function compose(
  { earlier, taken }: SwitchSubject,
  name: string,
  options: TermOptions,
): Promise<Composed> {
  if (!isId(name)) throw badInput('A name has only lower-case letters, digits and "-".')
  if (earlier === undefined && taken.includes(name))
    throw badInput(`There is a switch ${name} already. Choose another name.`)
  const remarks: string[] = []
  const remark = (text: string): void => void remarks.push(text)
  const document = await readTerms(
    { client: nodeClient, warn: remark, note: remark },
    options,
    earlier,
  )
  return { name, document, remarks }
}

function SwitchForm({
  subject,
  isKill,
}: {
  readonly subject: SwitchSubject
  readonly isKill: boolean
}) {
  const { earlier } = subject
  const obstacle = useObstacles()('propose')
  const [draft, setDraft] = useState<SwitchDraft>(() => draftOf(subject, isKill))
  const [composed, setComposed] = useState<Composed>()
  const { attempt, isBusy, failure } = useAttempt()
  const submit = (): void =>
    attempt(async () =>
      setComposed(await compose(subject, draft.name.trim(), optionsOf(subject, draft))),
    )
  const proposal = composed && (
    <ComposedProposal
      write={{ path: standingPathOf(composed.name), value: asJson(composed.document) }}
      title={`${earlier === undefined ? 'Add' : 'Renew'} the switch ${composed.name}`}
    >
      <Terms document={composed.document} />
      {composed.remarks.map((text) => (
        <Notice key={text} tone="warn">
          <Advice of={escapeLine(text)} />
        </Notice>
      ))}
      <p>
        <button type="button" class="plain" onClick={() => setComposed(undefined)}>
          Back to its terms
        </button>
      </p>
    </ComposedProposal>
  )
  return (
    <TwoSteps second={proposal}>
      <form class="panel stack switch-form" onSubmit={submitTo(submit)}>
        <CannotSign obstacle={obstacle} to="propose a switch" />
        {earlier === undefined ? (
          <p class="quiet">
            A switch is approved once. After that, one person can set its values without a review.
          </p>
        ) : (
          <Terms document={earlier.document} />
        )}
        <SwitchFields {...{ subject, draft }} change={setDraft} />
        {failure !== null && <FailureNote failure={failure} />}
        <p>
          <button type="submit" class="first" aria-busy={isBusy}>
            Continue
          </button>
        </p>
      </form>
    </TwoSteps>
  )
}

function Terms({ document }: { readonly document: StandingApproval }) {
  return (
    <>
      <p class="switch-terms">{standingText(document, shortTimeText)}</p>
      {stepsTexts(document).map((text) => (
        <p key={text} class="quiet">
          {text}
        </p>
      ))}
    </>
  )
}
