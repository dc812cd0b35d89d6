/** Reports each weakening of a document under `/sys/`, in the sentences that its signers read. */
import { isStandingPath } from '../../core/approval/index.js'
import { describeDocuments } from '../governance/index.js'
import { asFindingMessage, type Sentence, type Weakening } from '../wording/index.js'
import { listOf, membersOf } from '../../base/unknown-json.js'
import { servicesPrefix } from './impact/services.js'
import type { ConfigurationView, RiskEdit, Finding, Severity, Subject } from './subject.js'
import { utcText } from './utc-text.js'

/** A rule counts once for the score, so a new person with a key and a group is as risky as one of the three. */
const rules: Readonly<Record<Weakening, readonly [severity: Severity, advice: string]>> = {
  approvals: [
    'high',
    'Check that the remaining approvers are enough for the worst change to these paths.',
  ],
  veto: ['high', 'Ask those who lose the veto whether they agree.'],
  rollback: ['high', 'Check how a bad change will be undone, and how long that takes.'],
  bypass: ['high', 'Check who can use this rule, because it replaces the usual approvals.'],
  access: ['medium', 'Check who gains this right, and that they need it.'],
  safeguard: ['medium', 'Check why the safeguard was there, and that the reason is gone.'],
  monitoring: ['medium', 'Check that harm would still be noticed in time.'],
  freeze: [
    'medium',
    'Check which approved changes wait for the freeze. They may activate at once.',
  ],
  schema: ['medium', 'Check that every service that reads these paths can handle the new values.'],
  cluster: [
    'medium',
    'Check who runs each node, and that a majority of the voters stays available.',
  ],
  unknown: ['medium', 'Read the JSON of the change: `countersign diff` shows it.'],
}

/** The start of the year 10000. `utcText` counts years one by one. */
const msMax = 253_402_300_800_000

export function findWeakenings({
  edits,
  approvals,
  configuration,
}: Pick<Subject, 'edits' | 'approvals' | 'configuration'>): readonly Finding[] {
  let claimed: ReadonlySet<unknown> | undefined
  const described = describeDocuments(
    edits.filter(({ path }) => !isStandingPath(path)),
    {
      timeText: (ms) => (ms < msMax ? utcText(ms) : 'a time after the year 9999'),
      defaults: approvals?.defaults,
      isClaimed: (metric) => (claimed ??= metricsOfServices(configuration)).has(metric),
    },
  )
  return [
    ...[...described].flatMap(([path, sentences]) =>
      sentences.flatMap(findingOf).map((finding) => ({ ...finding, path })),
    ),
    ...edits.flatMap(findStandingApproval),
    ...(approvals?.lostPowers ?? []).flatMap(findingOf),
  ]
}

/** Choices are as risky as their values, which are rated one by one. The values of a form are not known yet. */
function findStandingApproval({ path, after }: RiskEdit): readonly Finding[] {
  if (!isStandingPath(path) || after === undefined) return []
  const hasForms = membersOf(after)['forms'] !== undefined
  return [
    {
      ruleId: 'rules.standing',
      severity: hasForms ? 'medium' : 'low',
      path,
      message: hasForms
        ? 'Changes that fit its forms will need only one approval'
        : 'Its alternatives are rated against the current values, and not again when they are used',
      advice: hasForms
        ? 'Check who can publish under its prefixes, and who controls its pipelines.'
        : 'Check that each is safe at any time, also together with the others. Of a range, only its ends and zero are rated.',
    },
  ]
}

function metricsOfServices(configuration: ConfigurationView): ReadonlySet<unknown> {
  const services = [...configuration.under(servicesPrefix)]
  return new Set(services.flatMap(([, service]) => listOf(membersOf(service)['signals'])))
}

/** The values that a sentence introduces are left out, because they may hold a secret. */
function findingOf({ text, weakens }: Sentence): readonly Finding[] {
  if (weakens === undefined) return []
  const [severity, advice] = rules[weakens]
  const message = asFindingMessage(text)
  return [{ ruleId: `rules.${weakens}`, severity, message, advice }]
}
