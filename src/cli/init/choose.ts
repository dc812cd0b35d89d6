/** Collects the settings of a new cluster from options and prompts, when there is no genesis file. */
import { Option, type Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { cancelled, usage } from '../../base/failures.js'
import { loopbackNodes, type PlannedNode } from '../../tasks/provisioning/index.js'
import type { Json } from '../../core/signing/index.js'
import { writeNewFile } from '../local-files.js'
import { mayAsk, type Session } from '../session.js'
import { gather } from '../shared-options.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { ask, askFounders, yesOrNo } from './ask-founders.js'
import { genesisDocument, genesisFileText } from './genesis-document.js'
import {
  defaults,
  parseApprovals,
  parseCoolOff,
  parseName,
  parsePaths,
  readFounder,
  refuseDuplicates,
  refuseUnfit,
  type FounderSetting,
  type InitSettings,
} from './settings.js'
import {
  defaultLines,
  initLines,
  nodeOptions,
  permanentLines,
  sameCommandLines,
  summaryLines,
} from './summary.js'

export interface Choices {
  readonly name?: string
  readonly person?: readonly string[]
  readonly path?: readonly string[]
  readonly approvals?: string
  readonly coolOff?: string
  readonly lowRisk?: readonly string[]
  readonly lowRiskPipelines?: boolean
  readonly stages?: boolean
  readonly pipelines?: true
  readonly emergencies?: boolean
  readonly private?: true
  readonly public?: true
  readonly draft?: string
}

export function addChoices(command: Command): Command {
  return command
    .option('--name <name>', `name of the cluster; permanent (default: ${defaults.name})`)
    .option(
      '--person <file>',
      'key request of a person who proposes and approves; repeatable',
      gather,
    )
    .option(
      '--path <glob>',
      `paths that people may change; repeatable (default: ${defaults.paths.join(' ')})`,
      gather,
    )
    .option(
      '--low-risk <glob>',
      'paths where one approval is enough, e.g. /staging/**; permanent; repeatable',
      gather,
    )
    .option('--no-low-risk-pipelines', 'a pipeline always needs two approvals there; permanent')
    .option('--approvals <n>', `approvals that a change needs (default: ${defaults.approvals})`)
    .option(
      '--cool-off <time>',
      `how long a new key waits before it can approve; permanent (default: ${defaults.coolOff})`,
    )
    .option(
      '--private',
      'let only members read, and services only their own settings (the default)',
    )
    .addOption(
      new Option('--public', 'let anybody read who reaches a node').conflicts(['private', 'login']),
    )
    .option('--stages', 'roll out in stages what an invited service reads (the default)')
    .option('--no-stages', 'send each change to all replicas at once')
    .option('--pipelines', 'add the rule that `countersign gate` needs, for /deployments/**')
    .option(
      '--emergencies',
      'add a rule with which two people change a value or deploy at once, to be ratified later (the default)',
    )
    .option('--no-emergencies', 'leave that rule out')
    .option('--draft <file>', 'only write the answers to a genesis file that you can edit')
}

/** Returns null with `--draft`. Throws CANCELLED if the user declines. */
export async function choose(
  session: Session,
  options: Choices,
  places: readonly PlannedNode[] | undefined,
): Promise<{ readonly document: Json; readonly places: readonly PlannedNode[] } | null> {
  const { output } = session
  const isAsked = mayAsk(session)
  const given = { ...(await readChoices(session, options)), ...(places && { places }) }
  if (!isAsked && given.founders === undefined) {
    throw usage(
      'The founders are missing. Use --invite, or --person for each founder, or --genesis-file, or --example.',
      'To try it out: `countersign init --example`. For a real cluster see docs/operating/founding.md.',
    )
  }
  const chosen: InitSettings = isAsked
    ? await askFounders(session, given)
    : { ...defaults, founders: [], places: loopbackNodes(), ...given }
  refuseUnfit(chosen)
  const { draft } = options
  if (draft !== undefined) {
    const next = 'Choose another file name, or delete the file.'
    await writeNewFile(session.resolve(draft), genesisFileText(chosen), next)
    const founding = initLines([`--genesis-file ${shellWord(draft)}`, ...nodeOptions(chosen)])
    output.result({ draft: session.resolve(draft) }, () => [`Wrote ${escapeLine(draft)}`])
    output.note('Edit it, then run:', founding)
    return null
  }
  if (isAsked) {
    output.note(summaryLines(chosen, session.directory), sameCommandLines(chosen))
    const isWanted = await ask(session, 'Create the cluster? [Y/n]', yesOrNo)
    if (!isWanted) throw cancelled('Cancelled. Nothing was created.')
  } else output.note(permanentLines(chosen), defaultLines(chosen))
  return { document: genesisDocument(chosen), places: chosen.places }
}

export async function readChoices(
  session: Session,
  options: Choices,
): Promise<Partial<InitSettings>> {
  const { name, person, path, lowRisk, approvals, coolOff } = options
  let founders: FounderSetting[] | undefined
  if (person !== undefined) {
    founders = await Promise.all(person.map((file) => readFounder(session.resolve(file), file)))
    refuseDuplicates(founders)
  }
  return {
    ...(name !== undefined && { name: parseName(name) }),
    ...(founders && { founders }),
    ...(path && { paths: parsePaths(path) }),
    ...(lowRisk && { lowRisk: parsePaths(lowRisk) }),
    ...(options.lowRiskPipelines === false && { lowRiskPipelines: false }),
    ...(approvals !== undefined && { approvals: parseApprovals(approvals) }),
    ...(coolOff !== undefined && { coolOff: parseCoolOff(coolOff) }),
    ...definedFields(options, ['stages', 'pipelines', 'emergencies', 'private']),
    ...(options.public && { private: false }),
  }
}
