/** One flag in one environment, the proposal of a toggle or step for it, or the form for a new one. */
import { useMemo, useState } from 'preact/hooks'
import type { Json } from '../../core/signing/index.js'
import { flagKeyOf, hasVariants, readRuled } from '../../domain/flags/index.js'
import { flagEffectsOf, flagWordsOf } from '../../domain/flags/words/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { valueIn } from '../../domain/differences/index.js'
import { RollbackNotice } from '../find/rollback-notice.js'
import { CannotSign, useObstacles } from '../keys/can-sign.js'
import { useSigner } from '../keys/signer.js'
import { Answered } from '../parts/answered.js'
import { Notice, PageHeader, Panel } from '../parts/layout.js'
import { TwoSteps } from '../parts/two-steps.js'
import { UserText } from '../parts/user-text.js'
import { RelatedNotices } from '../related/related.js'
import { useRelated, waitingAs } from '../related/use-related.js'
import { linkTo, type Query } from '../routes.js'
import { useRefreshed, useSettled, useValuesVersion } from '../settled.js'
import { mayChoose, useStandingList } from '../standing/standing-list.js'
import { ComposedProposal, type ComposedWrite } from '../values/composed-proposal.js'
import { FlagControls } from './flag-controls.js'
import { approvedSteps, flagNow } from './flag-now.js'
import { FlagSwitches } from './flag-switches.js'
import { NewFlag } from './new-flag.js'
import { readFlag, type ReadFlag } from './read-flag.js'
import { SwitchAdvice } from './switch-advice.js'
import { Targeting } from './targeting.js'
import { TryUser, type TriedDraft } from './try-user.js'
import { useWish } from './use-wish.js'
import { planWish, wishText } from './wishes.js'

export function Flag({ query }: { readonly query: Query }) {
  const { path, set } = query
  if (path === undefined) return <NewFlag query={query} />
  return (
    <>
      <PageHeader
        title={<UserText of={flagKeyOf(path)} />}
        trail={<a href={linkTo(['flags'])}>Flags</a>}
      >
        <code>{escapeLine(path)}</code>
      </PageHeader>
      {set === undefined ? <Details path={path} /> : <WishProposal path={path} wish={set} />}
    </>
  )
}

function WishProposal({ path, wish }: { readonly path: string; readonly wish: string }) {
  const plan = useSettled(() => planWish(path, wish), useSigner()?.keyId ?? '')
  return (
    <Answered answer={plan}>
      {({ entry, ...write }) => {
        const before = valueIn(entry?.content)
        const hadRules = (readRuled(write.path, before)?.rules.length ?? 0) > 0
        return (
          <ComposedProposal
            key={entry?.modRevision}
            write={{ ...write, seenRevision: entry?.modRevision ?? 0 }}
            title={wishText(wish, path)}
          >
            <Summary
              write={write}
              before={before}
              otherwise={`${wishText(wish, path)} for all users.`}
            />
            <SwitchAdvice {...{ path, wish, hadRules }} value={write.value} />
          </ComposedProposal>
        )
      }}
    </Answered>
  )
}

function Summary({
  write: { path, value },
  before,
  otherwise,
}: {
  readonly write: ComposedWrite
  readonly before: Json | undefined
  /** Stands in where there are no words for the difference. */
  readonly otherwise: string
}) {
  const words = flagWordsOf({ path, before, after: value })
  const effects = useMemo(
    () => flagEffectsOf(path, { before, after: value }),
    [path, before, value],
  )
  return (
    <>
      <p class="flag-summary">
        {words === undefined
          ? escapeLine(otherwise)
          : `Flag ${words.name}: ${words.clauses.join('; ')}.`}
      </p>
      {effects.map((text) => (
        <p key={text}>{text}</p>
      ))}
    </>
  )
}

function Details({ path }: { readonly path: string }) {
  const read = useRefreshed(() => readFlag(path), useValuesVersion())
  return <Answered answer={read}>{(found) => <Panels path={path} {...found} />}</Answered>
}

function Panels({ path, value, stored }: ReadFlag & { readonly path: string }) {
  const person = useSigner()?.person
  const obstacle = useObstacles()('propose')
  const wishing = useWish(path)
  const standing = useStandingList()
  const related = useRelated({ path })
  const [edited, setEdited] = useState<ComposedWrite>()
  const approvals = standing.kind === 'ready' ? standing.value.approvals : undefined
  const usable = (approvals ?? []).filter((approval) => mayChoose(approval, person))
  const [draft, setDraft] = useState<TriedDraft>()
  const flag = flagNow(path, value, stored?.flag.variants)
  const canSign = obstacle === null
  const before = hasVariants(value) && stored?.path !== path ? value['rules'] : value
  const proposal = edited && (
    <ComposedProposal write={edited} title={`Change the targeting of ${path}`}>
      <Summary write={edited} before={before} otherwise="The targeting stays as it is." />
      <p>
        <button type="button" class="plain" onClick={() => setEdited(undefined)}>
          Back to the rules
        </button>
      </p>
    </ComposedProposal>
  )
  return (
    <TwoSteps second={proposal}>
      <div class="flag-panels">
        <div class="stack">
          <CannotSign obstacle={obstacle} to="change this flag" />
          <RollbackNotice path={path} />
          <RelatedNotices of={related ?? []} />
          <Panel
            title="Now"
            class="flag-cell"
            actions={<a href={linkTo(['value'], { path: stored?.path ?? path })}>History</a>}
          >
            <FlagControls
              {...{ path, value, flag, canSign, wishing }}
              steps={approvedSteps(path, usable)}
            />
            {wishing.outcome}
          </Panel>
          {stored === undefined ? (
            <Notice>
              Only a flag with variants, or one that is on or off, has targeting.{' '}
              <a href={linkTo(['propose'], { path })}>Edit its value</a>
            </Notice>
          ) : (
            <Targeting
              {...{ path, stored }}
              current={before}
              now={flag}
              propose={setEdited}
              tryOut={setDraft}
            />
          )}
        </div>
        <div class="stack">
          {approvals !== undefined && related !== undefined && stored !== undefined && (
            <FlagSwitches
              {...{ path, stored, approvals, usable, canSign, wishing }}
              now={flag}
              waiting={waitingAs('switch', related)}
            />
          )}
          <TryUser {...{ path, value, draft }} />
        </div>
      </div>
    </TwoSteps>
  )
}
