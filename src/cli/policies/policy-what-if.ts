import type { Command } from 'commander'
import {
  checkRulesSatisfiable,
  featureLevelMax,
  openStates,
  overlay,
  type Governed,
  type GovernedDocument,
} from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import { readLevel } from '../../client/api/index.js'
import { plainWords } from '../../domain/wording/index.js'
import type { GovernanceSnapshot } from '../../domain/queries/index.js'
import type { AffectedChange } from '../../client/changes/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { failure, usage } from '../../base/failures.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { countOption, gather } from '../shared-options.js'
import { policyName, policyNameOf, readPolicy } from './read-policy.js'
import type { Session } from '../session.js'
import { affectedJson, affectedRows, openWhatIf } from './affected-changes.js'
import { adviceOnGroupOfRule } from '../people/missing-group.js'
import { checkOrigin } from './printed-policy.js'

interface Options {
  readonly delete?: readonly string[]
  readonly without?: readonly string[]
  readonly past: number
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[file...]', 'policies in YAML; the file name is the policy name, or write NAME=FILE')
    .option('--delete <policy>', 'assume that this policy is deleted; repeatable', gather)
    .option('--without <person>', 'assume that this person has left; repeatable', gather)
    .option('--past <count>', 'how many past changes to check again', countOption, 100)
    .addHelpText('after', '\nNothing is written.')
    .action(async (files: readonly string[], options: Options) => {
      const session = open()
      const { output } = session
      const { genesis } = await session.cluster()
      const client = await session.client()
      const { governed, standings, revision } = await readGovernance(client, genesis)
      const documents = [
        ...(await Promise.all(files.map((file) => policyFrom(session, file)))),
        ...(options.delete ?? []).map((name) => withoutPolicy(governed, name)),
        ...(options.without ?? []).map((person) => withoutPerson(governed, person)),
      ]
      if (documents.length === 0) throw usage('Give a policy file, --delete or --without.')
      const featureLevel = await readLevel(client)
      const now: GovernanceSnapshot = { genesis, governed, standings, featureLevel }
      const then: GovernanceSnapshot = { ...now, governed: overlay(governed, documents) }
      const refused = checkRulesSatisfiable(
        then.governed,
        genesis.floor,
        files.length + (options.delete ?? []).length > 0 ? 'policy' : 'identity',
        featureLevelMax,
      )

      const whatIf = await openWhatIf(session, now, then)
      const progress = (text: string): void => output.progress(text)
      const waiting = await whatIf.predictAll({ states: openStates }, progress)
      const passed = await whatIf.predictAll({ states: ['ACTIVE'], limit: options.past }, progress)
      if (refused !== null) {
        output.warn(
          `The cluster would refuse this edit: ${escapeLine(plainWords(refused.message))} (${refused.code})`,
        )
        const advice = adviceOnGroupOfRule(refused, [...governed.groups()])
        if (advice !== undefined) output.note(advice)
      }
      output.result(
        { refused, open: groupsJson(waiting), past: groupsJson(passed), revision },
        () => [
          ...groupLines(waiting, 'open', output.columns),
          ...groupLines(passed, 'past', output.columns),
        ],
      )
    })
}

async function policyFrom(session: Session, argument: string): Promise<GovernedDocument> {
  const at = argument.indexOf('=')
  const file = argument.slice(at + 1)
  const instead = `Say which policy it is: ${shellWord(`prod=${file}`)}.`
  const name = at < 0 ? policyNameOf(file, instead) : policyName(argument.slice(0, at), instead)
  const { policy, document, origin } = await readPolicy(session.resolve(file), file)
  await checkOrigin(session, name, { document, origin })
  return { kind: 'policy', name, value: policy }
}

function withoutPolicy(governed: Governed, name: string): GovernedDocument {
  if (governed.policy(name) === undefined) {
    throw failure('UNKNOWN_PATH', `There is no policy ${name}.`, 'See `countersign policy show`.')
  }
  return { kind: 'policy', name, value: 'deleted' }
}

function withoutPerson(governed: Governed, id: string): GovernedDocument {
  const person = governed.person(id)
  if (person === undefined) {
    throw failure('UNKNOWN_PATH', `There is no person ${id}.`, 'See `countersign people`.')
  }
  return { kind: 'person', name: id, value: { ...person, status: 'removed' } }
}

const groups = ['affected', 'failingToday', 'undecided'] as const

function groupOf({ effect, notEvaluated }: AffectedChange): (typeof groups)[number] | null {
  if (effect === 'none') return notEvaluated.length > 0 ? 'undecided' : null
  return effect === 'not-passed-today' ? 'failingToday' : 'affected'
}

function groupsJson(all: readonly AffectedChange[]): object {
  const lists = groups.map(
    (group) => [group, all.filter((one) => groupOf(one) === group).map(affectedJson)] as const,
  )
  return { judged: all.length, ...Object.fromEntries(lists) }
}

function groupLines(
  all: readonly AffectedChange[],
  which: 'open' | 'past',
  columns: number,
): readonly string[] {
  const verdicts = {
    affected: which === 'open' ? 'would be affected' : 'would not pass with the same approvals',
    failingToday: 'would not pass, with or without this edit',
    undecided: 'could not be evaluated in full',
  }
  const lines = groups.flatMap((group) => {
    const some = all.filter((one) => groupOf(one) === group)
    const title = `${some.length} of ${counted(all.length, `${which} change`)} ${verdicts[group]}:`
    return some.length === 0 ? [] : [title, ...affectedRows(some, columns)]
  })
  return lines.length > 0 ? lines : [unaffectedText(all.length, which)]
}

function unaffectedText(all: number, which: 'open' | 'past'): string {
  if (which === 'open')
    return all === 0 ? 'There are no open changes.' : 'No open change would be affected.'
  if (all === 0) return 'There are no past changes to check.'
  if (all === 1) return 'The one past change would still pass.'
  return `${all === 2 ? 'Both' : `All ${all}`} past changes would still pass.`
}
