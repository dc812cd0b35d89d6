/** Describes a leaf of the audit log in a sentence. A leaf of an unknown type is described by its type name. */
import type { LeafFields, LeafType } from '../../core/audit/index.js'
import { plainWords } from '../../domain/wording/index.js'
import type { Json } from '../../core/signing/index.js'
import { isObject } from '../../base/unknown-json.js'

type Body = Readonly<Record<string, Json | undefined>>

export function leafSentence({ type, actor, body, subj }: LeafFields): string {
  const sentence = sentences[type] as
    | ((body: Body, actor: string, subj: string) => string)
    | undefined
  return sentence?.(body, actor, subj) ?? `${type.replaceAll('_', ' ')}, by ${actor}`
}

const words: Readonly<Record<string, string>> = {
  approve: 'approves it',
  reject: 'rejects it',
  revoke: 'revokes the approval',
  withdraw: 'withdraws it',
  activate: 'activates it',
  rollback: 'asks to roll it back',
  pause: 'asks to pause it',
  resume: 'asks to resume it',
}

const sentences: Readonly<Record<LeafType, (body: Body, actor: string, subj: string) => string>> = {
  log_start: () => 'the log begins',
  epoch_start: ({ epoch, reason }) =>
    `the cluster was restored, and epoch ${text(epoch)} begins: ${text(reason)}`,
  stood: () => 'part of the state at the start of the log',
  proposed: ({ title, revision }, actor) =>
    revision === 1
      ? `${actor} proposes “${text(title)}”`
      : `${actor} proposes revision ${text(revision)} of “${text(title)}”`,
  superseded: ({ revision }) => `revision ${text(revision)} is replaced by a newer one`,
  decided: ({ decision, person }) =>
    `${text(person)} ${words[text(decision)] ?? `says “${text(decision)}”`}`,
  commented: ({ person, path }) =>
    `${text(person)} comments on ${path === undefined ? 'it' : text(path)}`,
  // A leaf has only the tier, and `low` does not say whether the analysis could evaluate the change.
  risk: ({ tier, person }) =>
    `${text(person)} ${tier === 'low' ? 'signs a risk report' : `reports ${text(tier)} risk`}`,
  checked: ({ name, outcome, person }) =>
    `${text(person)} reports that the check ${text(name)} ${outcome === 'pass' ? 'passed' : outcome === 'fail' ? 'failed' : 'cannot tell'}`,
  state: ({ to, code, message }) =>
    code === 'ENDED'
      ? 'the temporary change has ended'
      : `its state changes to ${text(to).toLowerCase().replaceAll('_', ' ')}${because(message)}`,
  activated: ({ written, unlisted, counted, standing }) =>
    `it takes effect: ${pathsIn(written, unlisted)}${byPeople('approved', counted)}${standing === undefined ? '' : ', under a standing approval'}`,
  tallied: ({ person, verdict, stage, applied, reached }) =>
    verdict === 'select'
      ? `${text(person)} proposes the replicas of stage ${Number(stage) + 1}`
      : verdict === 'pass'
        ? `${text(person)} passes stage ${Number(stage) + 1}: applied by ${text(applied)} of ${text(reached)} replicas`
        : `${text(person)} sees the old values again on ${text(applied)} of ${text(reached)} replicas`,
  selected: ({ stage }) => `a majority of nodes selects replicas for stage ${Number(stage) + 1}`,
  recovered: ({ by, reached }) =>
    reached === 0
      ? `no reporting replica had it, as seen by ${names(by)}`
      : `the replicas have recovered, as seen by ${names(by)}`,
  staged: ({ stage, stages }) => `stage ${Number(stage) + 1} of ${text(stages)} begins`,
  paused: ({ by }) =>
    names(by) === ''
      ? 'it is paused: an emergency change or a switch overwrote it'
      : `it is paused by ${names(by)}`,
  resumed: ({ by }) => `it is resumed by ${names(by)}`,
  // The leaf of the new state says whether a temporary change has ended or an emergency has lapsed.
  rolled_back: ({ counted }) =>
    names(counted) === ''
      ? 'the earlier values return'
      : `it is rolled back${byPeople('requested', counted)}`,
  detected: ({ person, trigger, action }) =>
    `${text(person)} blames it for ${text(trigger)} and asks to ${action === 'freeze' ? 'freeze its paths' : 'roll it back'}`,
  frozen: ({ counted }) => `its paths are frozen${byPeople('requested', counted)}`,
  node_judged: ({ node }, actor) => `${actor} reports on the health of ${text(node)}`,
  isolated: (_body, _actor, subj) => `${nodeOf(subj)} is isolated and serves no clients`,
  released: (_body, _actor, subj) => `${nodeOf(subj)} serves clients again`,
  replaced: (_body, _actor, subj) => `${nodeOf(subj)} is replaced`,
  ratified: ({ by }) => `the emergency change is ratified by ${names(by)}`,
  unratified: ({ message }) => `the emergency change was not ratified in time${because(message)}`,
  acknowledged: ({ person }) => `${text(person)} acknowledges the log with a new key`,
  tick: () => 'a majority of nodes confirms the time',
  refused: ({ person, code, message }) =>
    `a request of ${text(person)} is refused${because(message)} (${text(code)})`,
  root: () => 'the hash of the state is recorded for receipts',
  checkpoint: ({ size }) => `enough nodes have cosigned the first ${text(size)} events`,
}

function text(value: Json | undefined): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '?'
}

function because(message: Json | undefined): string {
  return typeof message === 'string' ? `: ${plainWords(message)}` : ''
}

/** Joins a list of names, or of records with a `person`. */
function names(by: Json | undefined): string {
  if (!Array.isArray(by)) return typeof by === 'string' ? by : ''
  const people = (by as readonly Json[]).map((one) =>
    typeof one === 'string' ? one : text((one as Body | null)?.['person']),
  )
  return [...new Set(people)].join(', ')
}

function byPeople(verb: 'approved' | 'requested', counted: Json | undefined): string {
  const people = names(counted)
  return people === '' ? '' : `, ${verb} by ${people}`
}

const pathsMax = 3

function pathsIn(written: Json | undefined, unlisted: Json | undefined): string {
  if (isObject(unlisted))
    return `${Number(unlisted['count'])} paths under ${text(unlisted['under'])}`
  const paths = Array.isArray(written)
    ? (written as readonly Body[]).map(({ path }) => text(path))
    : []
  const more = paths.length - pathsMax
  return `${paths.slice(0, pathsMax).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

const nodeOf = (subj: string): string => subj.replace('node/', '')
