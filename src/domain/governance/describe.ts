/**
 * Says in sentences what a change does to the documents under `/sys/`, and marks each sentence that weakens something.
 * Signers compute this from verified values, and the risk report from the same code. Whether a change is delayed is
 * decided elsewhere (`isWeakening`), by replicated rules that never change and that count every doubt as a weakening.
 */
import type { Json } from '../../core/signing/index.js'
import {
  decodeDocument,
  locateDocument,
  type DocumentName,
  type ValueOfKind,
} from '../../core/approval/documents/registry.js'
import type { Path } from '../../core/approval/types.js'
import {
  describeAutomation,
  describeAutopilot,
  describeFederation,
  describeIsolated,
  describeNode,
} from './cluster.js'
import {
  clause,
  insteadOf,
  isSame,
  sentencesAbout,
  type Clause,
  type DescriptionContext,
  type Sentence,
  type Sides,
} from '../wording/index.js'
import { Globs } from './globs.js'
import {
  describeFirstServiceKey,
  describeFirstTrialKey,
  describeGroup,
  describeKey,
  describePerson,
  keySubject,
} from './people/identities.js'
import { describeService, describeMetric } from './monitoring.js'
import { describePolicies, type PolicyEdit } from './policies/policies.js'
import { describeFreeze, describeReaders } from './restrictions.js'
import { describeSchema } from './schemas/schema.js'
import { describeStanding } from './standing.js'
import { asDocument, isTrialKey } from '../../core/approval/index.js'

export interface DocumentEdit extends Sides<Json> {
  readonly path: Path
}

/**
 * Returns the sentences by path. A path has none if it is unchanged, or if either value is not a valid document for
 * it. The caller then shows the values themselves.
 */
export function describeDocuments(
  edits: readonly DocumentEdit[],
  context: DescriptionContext,
): ReadonlyMap<Path, readonly Sentence[]> {
  const globs = new Globs()
  const documents = edits.flatMap((edit) => {
    const place = locateDocument(edit.path)
    return place !== null && isDescribable(edit) ? [{ ...edit, ...place }] : []
  })
  const policies = documents.filter(({ kind }) => kind === 'policy') as unknown as PolicyEdit[]
  const ofPolicies = describePolicies(policies, context, globs)
  const newPeople = new Map(
    documents.flatMap(({ kind, name, before, after }) =>
      kind === 'person' && before === undefined && after !== undefined
        ? [[name, asDocument(kind, after)]]
        : [],
    ),
  )
  return new Map(
    documents.map((edit) => {
      const { path, kind, name } = edit
      if (kind === 'policy') return [path, ofPolicies.get(name) ?? []]
      const key =
        kind === 'key' && edit.before === undefined && edit.after !== undefined
          ? asDocument('key', edit.after)
          : undefined
      if (key !== undefined && isTrialKey(key, newPeople.get(key.person)))
        return [path, describeFirstTrialKey(key)]
      if (key?.uses.join() === 'propose' && newPeople.get(key.person)?.kind === 'service')
        return [path, describeFirstServiceKey(key)]
      const describe = describers[kind] as Describer<Json>
      return [path, sentencesAbout(...describe(edit, context, globs))]
    }),
  )
}

function isDescribable({ path, before, after }: DocumentEdit): boolean {
  if (isSame(before, after)) return false
  const isValid = (value: Json | undefined): boolean =>
    decodeDocument(
      value === undefined ? { action: 'delete', path } : { action: 'put', path, value },
    ).kind === 'ok'
  return (before === undefined || isValid(before)) && isValid(after)
}

type Describer<Document> = (
  edit: Sides<Document> & { readonly name: string },
  context: DescriptionContext,
  globs: Globs,
) => readonly [subject: string, clauses: readonly Clause[]]

const ofCluster = (said: Clause): ReturnType<Describer<unknown>> => ['Cluster', [said]]

const describers: {
  readonly [Kind in Exclude<DocumentName, 'policy'>]: Describer<
    Exclude<ValueOfKind<Kind>, 'deleted'>
  >
} = {
  person: (edit, _context, globs) => [`Person ${edit.name}`, describePerson(edit, globs)],
  key: (edit) => [edit.after === undefined ? 'Key' : keySubject(edit.after), describeKey(edit)],
  group: (edit) => [`Group ${edit.name}`, describeGroup(edit)],
  freeze: (edit, ...rest) => [`Freeze ${edit.name}`, describeFreeze(edit, ...rest)],
  schema: (edit, _context, globs) => [`Schema ${edit.name}`, describeSchema(edit, globs)],
  node: (edit) => [`Node ${edit.name}`, describeNode(edit)],
  service: (edit, ...rest) => [`Service ${edit.name}`, describeService(edit, ...rest)],
  signal: (edit) => [`Metric ${edit.name}`, describeMetric(edit)],
  readers: (edit, _context, globs) => [
    `Read restriction ${edit.name}`,
    describeReaders(edit, globs),
  ],
  standing: (edit, context) => [`Standing approval ${edit.name}`, describeStanding(edit, context)],
  federation: (edit) => [`Federation ${edit.name}`, describeFederation(edit)],
  autopilot: (edit) => ['Autopilot', describeAutopilot(edit)],
  isolated: (edit) => ['Isolation', describeIsolated(edit)],
  automation: (edit) => ['Cluster', describeAutomation(edit)],
  // The earlier level is left out, because the document says 16 in a cluster that was founded at 17 or 18.
  featureLevel: ({ after = 0 }) =>
    ofCluster(clause(`its feature level becomes ${after}. Older nodes cannot run it`)),
  auditFrom: ({ before, after = 0 }) =>
    ofCluster(
      clause(`the audit log is kept only from leaf ${after}${insteadOf(before)}`, 'safeguard'),
    ),
  clock: ({ after = 0 }, { timeText }) =>
    ofCluster(clause(`its time goes back to ${timeText(after)}`, 'safeguard')),
  noiseAcknowledged: ({ before, after = 0 }) =>
    ofCluster(clause(`forged entries up to index ${after}${insteadOf(before)} count as reviewed`)),
  // No value is valid at this path.
  cosignQuorum: () => ['Cluster', []],
}
