import { isOpen } from '../../core/approval/index.js'
import {
  earlierObjections,
  warnOfLeftOut,
  warnOfOtherVersions,
} from '../../client/api/in-browser.js'
import { escapeLine } from '../../domain/wording/index.js'
import { revokedKeyText, shownReport } from '../../domain/changes/index.js'
import { hasOnlySecrets } from '../../domain/risk/index.js'
import { isTrueCopyText } from '../../domain/governance/index.js'
import { useSigner } from '../keys/signer.js'
import { Advice } from '../parts/advice.js'
import { Notice } from '../parts/layout.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { useLive } from '../store.js'
import { nodeClient } from '../node-client.js'
import { settle, useSettled } from '../settled.js'
import type { OpenedChange } from './open-answer.js'
import { readSourceReplicas, SourceFailure } from './source-failure.js'

/** The warnings that take further requests to the node. */
export interface ObjectionWarnings {
  readonly sourceUnits: Awaited<ReturnType<typeof readSourceReplicas>>
  readonly leftOut: readonly string[]
  readonly otherVersions: readonly string[]
  readonly objections: Awaited<ReturnType<typeof earlierObjections>>
}

export async function readWarnings(shown: OpenedChange): Promise<ObjectionWarnings> {
  const { change, opened } = shown
  const [sourceUnits, leftOut, otherVersions, objections] = await Promise.all([
    readSourceReplicas(change),
    readLeftOut(shown),
    readOtherVersions(shown),
    earlierObjections(nodeClient, change, opened.body),
  ])
  return { sourceUnits, leftOut, otherVersions, objections }
}

interface Props {
  /** Warnings that were read with the change are shown at once, until newer ones arrive. */
  readonly shown: OpenedChange & Partial<ObjectionWarnings>
}

/** What speaks against signing, apart from the content. */
export function Objections({ shown }: Props) {
  return (
    <>
      {isOpen(shown.change) && shown.change.sources !== undefined && (
        <SourceFailure change={shown.change} known={shown.sourceUnits} />
      )}
      <LeftOut shown={shown} />
      <OtherVersions shown={shown} />
      <NodeWarnings change={shown.change} />
      <AwaitedReport shown={shown} />
      <EarlierObjections shown={shown} />
    </>
  )
}

export function NodeWarnings({ change }: Pick<OpenedChange, 'change'>) {
  const revoked = revokedKeyText(change)
  return (
    <>
      {revoked !== undefined && <Notice tone="warn">{revoked}</Notice>}
      {change.warnings?.map((text) => (
        <Notice key={text} tone={isTrueCopyText(text) ? undefined : 'warn'}>
          <Advice of={escapeLine(text)} />
        </Notice>
      ))}
    </>
  )
}

function AwaitedReport({ shown: { change, opened } }: { readonly shown: OpenedChange }) {
  if (!isOpen(change) || change.tier === 'none' || shownReport(change) !== undefined) return null
  return (
    <Notice>
      {hasOnlySecrets(opened.body)
        ? 'Secrets cannot be analysed, so this counts as high risk.'
        : 'No risk report yet. If you approve now, you have to approve again when it arrives.'}
    </Notice>
  )
}

async function readLeftOut({ change, opened }: OpenedChange): Promise<readonly string[]> {
  const answer = await settle(() => warnOfLeftOut(nodeClient, change, opened.rationale))
  return answer.kind === 'ready'
    ? answer.value
    : [`What this promotion leaves out could not be read: ${answer.failure.message}`]
}

function LeftOut({ shown }: Props) {
  const { change, opened, leftOut = [] } = shown
  const answer = useSettled(
    () => readLeftOut(shown),
    [opened.contentDigest, change.state, useSigner()?.keyId].join(),
  )
  return (answer.kind === 'ready' ? answer.value : leftOut).map((text) => (
    <Notice key={text} tone="warn">
      <Advice of={escapeLine(text)} />
    </Notice>
  ))
}

function readOtherVersions({ change, opened }: OpenedChange): Promise<readonly string[]> {
  return warnOfOtherVersions(nodeClient, change, opened).catch(() => [])
}

function OtherVersions({ shown }: Props) {
  const { change, opened, otherVersions = [] } = shown
  const open = useLive(({ nodeState }) => nodeState?.status.changes.byState['OPEN'])
  const answer = useSettled(
    () => readOtherVersions(shown),
    [opened.contentDigest, change.state, open, useSigner()?.keyId].join(),
  )
  return (answer.kind === 'ready' ? answer.value : otherVersions).map((text) => (
    <Notice key={text} tone="warn">
      {escapeLine(text)}
    </Notice>
  ))
}

function EarlierObjections({ shown: { change, opened, objections = [] } }: Props) {
  const rejected = useLive(({ nodeState }) => nodeState?.status.changes.byState['REJECTED'])
  const answer = useSettled(
    () => earlierObjections(nodeClient, change, opened.body),
    [opened.contentDigest, change.state, rejected, useSigner()?.keyId].join(),
  )
  if (answer.kind === 'failed') {
    return (
      <Notice tone="warn">
        Earlier rejections of this deployment could not be read: {answer.failure.message}
      </Notice>
    )
  }
  const found = answer.kind === 'ready' ? answer.value : objections
  if (found.length === 0) return null
  return (
    <Notice tone="warn">
      <strong>This deployment was rejected or revoked before.</strong>
      <ul aria-label="Earlier objections">
        {found.map(({ changeId, text }) => (
          <li key={text}>
            <a href={linkTo(['changes', changeId])}>
              <UserText of={text} />
            </a>
          </li>
        ))}
      </ul>
    </Notice>
  )
}
