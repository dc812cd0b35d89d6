/** The list as one HTML page to print. It loads nothing and runs nothing. */
import { shortOrigin } from '../../core/audit/index.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { CheckedEvidence } from './check-proof.js'
import { evidenceFiles } from './proof-format.js'
import { isRoutine, type EvidenceRow } from './rows.js'
import { periodText, type EvidenceScope } from './scope.js'
import { standingText } from '../../domain/governance/index.js'
import type { StandingRow } from './standing-approvals.js'

export const goesAround =
  'This list cannot show what went around Countersign, such as an edit on a server or a deployment past the gate.'

export const proofReveals = `${evidenceFiles.proof} has every event of the cluster from just before the period up to the checkpoint, with the values of all paths, restricted ones too. Sealed values stay encrypted.`

export function totalsOf({ rows }: CheckedEvidence): readonly (readonly [string, number])[] {
  const changes = rows.filter(({ event }) => event === 'change')
  const count = (test: (row: EvidenceRow) => boolean): number => changes.filter(test).length
  const routine = [
    ['Under a standing approval', count(({ standing }) => standing !== undefined)],
    ['Temporary', count(({ lasts }) => lasts !== undefined)],
  ] as const
  return [
    ['Changes', changes.length],
    ...(rows.some(isRoutine) ? routine : []),
    ['Emergencies', count(({ kind }) => kind === 'emergency')],
    ['Not ratified', count(({ kind, ratified }) => kind === 'emergency' && ratified === undefined)],
    ['Rolled back', count(({ rolledBack }) => rolledBack !== undefined)],
    ['Without ticket', count(({ ticket, receipt }) => receipt === 'included' && ticket === '')],
    ['Other writes', rows.length - changes.length],
  ]
}

/** Returns what makes this list cover less than a reader may think. */
export function cautionsOf({
  lateStart,
  setBacks,
  rows,
  lacksStanding,
  redacted,
  hasProof,
}: CheckedEvidence): readonly string[] {
  const missing = rows.filter(({ receipt }) => receipt === 'missing').length
  const restored = (at: number): string =>
    `This log begins at ${timeText(at)}, with a restore or an upgrade. Earlier changes, and changes that a restore lost, are not in it.`
  const unread = `Rows without a receipt: ${missing}. They lack author, title, rule and ticket. Export again with a key that may read their paths.`
  const inProof = ` ${evidenceFiles.proof} still has that content, under any prefix, because the signatures cover it. Give that file only to people who may read it.`
  return [
    ...(lateStart === null ? [] : [restored(lateStart)]),
    ...setBacks.map(
      ({ from, to }) =>
        `The cluster's clock was set back from ${timeText(from)} to ${timeText(to)}. Changes near that moment may have wrong times, and be listed in a later period.`,
    ),
    ...(missing === 0 ? [] : [unread]),
    ...(lacksStanding ? ['Some standing approvals have no receipt, and are not listed.'] : []),
    ...(redacted === 0
      ? []
      : [
          `Redacted changes: ${redacted}. The list hides their content, and values that an earlier rollback may have restored from them.${hasProof ? inProof : ''}`,
        ]),
  ]
}

const html = (text: string): string =>
  text.replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`)

const style = `
@page { size: A4 landscape; margin: 12mm; @bottom-right { content: counter(page) " / " counter(pages); font: 8pt sans-serif } }
body { margin: 0 auto; max-width: 76rem; font: 10pt/1.4 system-ui, sans-serif; color: #111; background: #fff; overflow-wrap: anywhere }
h1 { margin: 0; font-size: 18pt } h2 { margin: 1.2em 0 .3em; font-size: 12pt; break-after: avoid }
p, ul { margin: .4em 0 } code { font: .92em ui-monospace, monospace } a { color: inherit } small { color: #444; font-size: inherit }
dl { display: flex; flex-wrap: wrap; gap: .5em 2.5em; margin: .8em 0 } dd { margin: 0; font-size: 15pt; font-weight: 600 }
.caution { padding-left: .7em; border-left: 3px solid #111; font-weight: 600 }
table { width: 100%; table-layout: fixed; border-collapse: collapse; font-size: 8.5pt }
th, td { padding: .4em .8em .4em 0; border-bottom: 1px solid #bbb; text-align: left; vertical-align: top }
th { border-color: #111 } th:first-child { width: 28% } th:nth-child(4) { width: 20% } tr { break-inside: avoid }
@media screen { body { padding: 1rem } }
@media screen and (max-width: 45rem) { thead { display: none } tr, td { display: block; border: 0 } tr { padding: .5em 0; border-top: 1px solid #bbb } td { padding: .1em 0 } }`

/** Yields one line at a time. */
export function* reportLines(evidence: CheckedEvidence): Generator<string> {
  const { scope, origin, signedAt, rows } = evidence
  const title = html(`Changes under ${scope.prefix}`)
  const totals = totalsOf(evidence).map(([name, n]) => `<div><dt>${name}</dt><dd>${n}</dd></div>`)
  const top = [
    '<!doctype html>',
    '<html lang="en"><head><meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    `<title>${title}</title><style>`,
    ...style.trim().split('\n'),
    `</style></head><body><main><h1>${title}</h1>`,
    `<p>Countersign cluster ${html(escapeLine(shortOrigin(origin)))}, ${periodText(scope, signedAt)}. Times are in UTC.</p>`,
    `<dl>${totals.join('')}</dl>`,
    ...[goesAround, ...cautionsOf(evidence)].map((text) => `<p class="caution">${html(text)}</p>`),
    ...(evidence.hasProof ? proofSection(evidence) : sourceSection(evidence)),
    ...standingSection(evidence.standing),
    '<h2>The list, oldest first</h2>',
  ]
  for (const line of top) yield `${line}\n`
  if (rows.length === 0) yield '<p>Nothing took effect under this prefix in this period.</p>\n'
  else {
    const heads = ['Change', 'People', 'Rule and ticket', 'Times', 'Emergency and rollback']
    yield `<table><thead><tr>${heads.map((name) => `<th scope="col">${name}</th>`).join('')}</tr></thead><tbody>\n`
    for (const row of rows) yield `${rowLine(row)}\n`
    yield '</tbody></table>\n'
  }
  yield `<p>End of the list. Rows: ${rows.length}.</p></main></body></html>\n`
}

/** Returns the command for an auditor, whose machine has no cluster folder. */
export function verifyCommand(scope: EvidenceScope): string {
  const iso = (ms: number): string => timeText(ms).replace(' ', 'T')
  // A period that begins with a restore begins within a second, and the option takes whole ones.
  const since = iso(Math.ceil(scope.since / 1000) * 1000)
  const until = scope.until === null ? '' : ` --until ${iso(scope.until)}`
  return `countersign audit verify FOLDER --genesis genesis.json --prefix ${scope.prefix} --since ${since}${until}`
}

function proofSection({
  scope,
  origin,
  first,
  size,
  root,
  signedAt,
  outside,
}: CheckedEvidence): string[] {
  return [
    '<h2>How to verify that the list is complete</h2>',
    `<p>This page proves nothing by itself. Put it in one folder with ${evidenceFiles.csv} and ${evidenceFiles.proof}, get genesis.json from a source that you trust, and run this offline:</p>`,
    `<p><code>${html(verifyCommand(scope))}</code></p><ul>`,
    `<li>It rebuilds this page and the CSV from leaves ${first} to ${size - 1} of the audit log, and checks each row's receipt: signatures, approvers and rules. It relies on a majority of the nodes, or on the witnesses in your trust policy.</li>`,
    `<li>Ratifications and rollbacks are known up to ${timeText(signedAt)}. Proposals that never took effect are not listed.</li>`,
    `<li>Writes of this period outside the prefix: ${outside.all}. Of those, under /sys/ (people, keys and policies): ${outside.system}.</li>`,
    `<li>${html(proofReveals)}</li>`,
    `<li>Log <code>${html(escapeLine(origin))}</code>, root <code>${root}</code></li></ul>`,
  ]
}

function sourceSection({ origin, first, size, root, signedAt }: CheckedEvidence): string[] {
  return [
    '<h2>Where the list comes from</h2>',
    `<p>The export made it from leaves ${first} to ${size - 1} of the audit log, and checked them and each row's receipt. These files cannot prove that. To verify the list yourself, ask for an export with the proof, which reveals all paths.</p><ul>`,
    `<li>Ratifications and rollbacks are known up to ${timeText(signedAt)}. Proposals that never took effect are not listed.</li>`,
    `<li>Log <code>${html(escapeLine(origin))}</code>, root <code>${root}</code></li></ul>`,
  ]
}

function standingSection(approvals: readonly StandingRow[]): string[] {
  if (approvals.length === 0) return []
  return [
    '<h2>Standing approvals</h2>',
    '<p>With these, a quorum approved changes in advance. Each pre-approved change is in the list below. The proof cannot show that none is missing which is older than the period and was not used in it.</p><ul>',
    ...approvals.map(
      ({ name, changeId, document, author, approvers, from, replacedAt = null, uses }) => {
        const facts = [
          fact('Author', author),
          fact('Approved by', approvers.join(', ')),
          timeFact('In effect', from),
          timeFact('Replaced or removed', replacedAt),
          fact('Changes', `${uses}, of at most ${document.perDay} a day`),
        ]
        return `<li><b>${html(name)}</b>: ${html(standingText(document, timeText, { isFlagAsJson: true }))}<br>${facts.filter(Boolean).join('; ')}<br><small><code>${html(changeId)}</code></small></li>`
      },
    ),
    '</ul>',
  ]
}

function fact(label: string, text: string): string {
  return text === '' ? '' : `<small>${label}</small> ${html(text)}`
}

const timeFact = (label: string, ms: number | null): string =>
  fact(label, ms === null ? '' : timeText(ms).slice(0, -1))

/** The report names a few paths of a row. The CSV has them all. */
const pathsShown = 4

function rowLine(row: EvidenceRow): string {
  const { event, paths, ticket } = row
  const more = paths.length > pathsShown ? ` and ${paths.length - pathsShown} more` : ''
  const title = row.receipt === 'missing' ? '(no receipt)' : row.title
  const cells = [
    [
      `<b>${html([event !== 'change' && event, title].filter(Boolean).join(': '))}</b>`,
      `<code>${html(paths.slice(0, pathsShown).join(', '))}</code>${more}`,
      row.difference && `<code>${html(row.difference)}</code>`,
      fact('Reason', row.reason),
      `<small><code>${html(row.changeId)}</code></small>`,
    ],
    [
      fact('Author', [row.author, ...row.otherAuthors].join(', ')),
      fact('Approved by', row.approvers.join(', ')),
      fact('Approved in advance by', row.standing?.approvers.join(', ') ?? ''),
      fact('Requested by', row.requestedBy.join(', ')),
    ],
    [
      fact('Rule', row.rules.join(', ')),
      fact('Standing approval', row.standing?.name ?? ''),
      fact('Risk', row.risk),
      /^https:/.test(ticket)
        ? `<small>Ticket</small> <a rel="noreferrer" href="${html(ticket)}">${html(ticket)}</a>`
        : fact('Ticket', ticket),
    ],
    [
      timeFact('Proposed', row.proposedAt),
      timeFact('Approved', row.approvedAt),
      timeFact('In effect', row.at),
      fact('For', row.lasts ?? ''),
      timeFact('Ended', row.ended?.at ?? null),
    ],
    aftermathOf(row),
  ]
  return `<tr>${cells.map((lines) => `<td>${lines.filter(Boolean).join('<br>')}</td>`).join('')}</tr>`
}

function aftermathOf({ ratification, ratified, rolledBack, rollsBack }: EvidenceRow): string[] {
  const act = ({ at, by }: NonNullable<EvidenceRow['ratified']>): string =>
    `${timeText(at).slice(0, -1)}${by.length === 0 ? '' : ` by ${by.join(', ')}`}`
  const other = rolledBack?.changeId
  return [
    ratification && `<b>Emergency, ${ratification}</b>`,
    ratified ? html(act(ratified)) : '',
    rolledBack ? `<b>Rolled back</b><br>${html(act(rolledBack))}` : '',
    fact('in change', other === undefined ? '' : shortId(other)),
    fact('Rolls back', rollsBack === null ? '' : shortId(rollsBack)),
  ]
}
