/** Lists above the difference what speaks against a change and is shown further down. Each line leads there. */
import { isOpen } from '../../core/approval/index.js'
import { contentLine } from '../../domain/differences/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { rejectersOf } from '../../domain/changes/index.js'
import { checksBesideTrials } from '../../domain/trials/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { withArrows } from '../parts/arrows.js'
import { Unbroken } from '../parts/diff-line.js'
import { findingKey, toneOfRating } from '../parts/risk-findings.js'
import type { OpenedChange } from './open-answer.js'

interface Concern {
  readonly label: string
  readonly tone: string
  readonly path?: string | undefined
  readonly text: string
  /** Selectors of where it is shown in full, the most exact first. */
  readonly places: readonly string[]
}

const unfoldedMax = 3
/** A single value of at most this many characters leaves room for its findings on the first screen. */
const shortValueMax = 120

export function Concerns({ shown }: { readonly shown: OpenedChange }) {
  const all = [...setbacks(shown.change), ...graveFindings(shown)]
  if (all.length === 0) return null
  return (
    <section class="concerns" aria-label="Findings">
      <List concerns={all.slice(0, unfoldedMax)} />
      {all.length > unfoldedMax && (
        <details>
          <summary>{all.length - unfoldedMax} more</summary>
          <List concerns={all.slice(unfoldedMax)} />
        </details>
      )}
    </section>
  )
}

function List({ concerns }: { readonly concerns: readonly Concern[] }) {
  return (
    <ul>
      {concerns.map(({ label, tone, path, text, places }, at) => (
        <li key={at}>
          <button type="button" class="plain" onClick={() => jumpTo(places)}>
            <span>
              <span class={`tag ${tone}`}>{label}</span>{' '}
              {path !== undefined && <code>{escapeLine(path)}</code>}{' '}
              <Unbroken text={withArrows(escapeLine(text))} />
            </span>
          </button>
        </li>
      ))}
    </ul>
  )
}

export function setbacks(change: ChangeView): readonly Concern[] {
  if (!isOpen(change)) return []
  const { sources = [] } = change
  const failed = checksBesideTrials(change)
    .filter(({ state }) => state === 'failed')
    .map(({ name }) => name)
  const unwell = sources
    .filter(({ record }) => record?.units === 'unwell')
    .map(({ title }) => title)
  const concern = (label: string, names: readonly string[], place: string): Concern[] =>
    names.length === 0 ? [] : [{ label, tone: 'bad', text: names.join(', '), places: [place] }]
  return [
    ...concern('failed check', failed, '.change-checks'),
    ...concern('unhealthy before promotion', unwell, '.change-source'),
    ...concern('rejection', rejectersOf(change), '.said'),
  ]
}

function graveFindings({ change, diff, report }: OpenedChange): readonly Concern[] {
  // What has changed since an earlier revision stands above the value.
  const only = diff.length === 1 && change.revision === 1 ? diff[0] : undefined
  const isShort =
    only !== undefined &&
    [only.before, only.after].every((side) => !side || contentLine(side).length <= shortValueMax)
  return (report?.findings ?? [])
    .filter(({ severity, path }) => severity !== 'low' && !(isShort && path === only.path))
    .map((finding) => ({
      label: finding.severity,
      tone: toneOfRating[finding.severity],
      path: finding.path,
      text: finding.message,
      places: [
        `[data-finding="${CSS.escape(findingKey(finding))}"]`,
        `.differences [data-path="${CSS.escape(finding.path ?? '')}"]`,
        '.differences',
      ],
    }))
}

/** An anchor link cannot be used, because the URL fragment holds the route. */
function jumpTo(places: readonly string[]): void {
  const target = places.map((place) => document.querySelector<HTMLElement>(place)).find(Boolean)
  if (target == null) return
  target.closest('details.fold')?.setAttribute('open', '')
  target.tabIndex = -1
  target.focus({ preventScroll: true })
  target.scrollIntoView({ block: target.offsetHeight > innerHeight / 2 ? 'start' : 'center' })
}
