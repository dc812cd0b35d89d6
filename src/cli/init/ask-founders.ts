/** Prompts for the `init` settings that options did not give. Writes nothing. */
import { readdir } from 'node:fs/promises'
import { CountersignError } from '../../base/errors.js'
import { splitList, normalizeSigns } from '../../base/typed-text.js'
import { badInput, cancelled } from '../../base/failures.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import {
  endpointsText,
  isRequestFile,
  loopbackNodes,
  nodeRequestSuffix,
  parseNodeEndpoints,
  planNodes,
  type PlannedNode,
} from '../../tasks/provisioning/index.js'
import {
  defaults,
  hasEmergencies,
  hasLowRiskPipelines,
  hasStages,
  parseApprovals,
  parseCoolOff,
  parseName,
  parsePaths,
  readFounder,
  refuseDuplicates,
  refuseTooFew,
  refuseUnfitRules,
  type FounderSetting,
  type InitSettings,
  type RuleSettings,
} from './settings.js'
import { founderLine } from './summary.js'

/** Settings in `given` are not asked for. Throws CANCELLED if the user cancels. */
export async function askFounders(
  session: Session,
  given: Partial<InitSettings>,
): Promise<InitSettings> {
  session.output.note(
    'This creates a new cluster. Press Enter to accept the default in [brackets].',
    'Press Ctrl-C to cancel. Nothing is written before the last answer.',
    'To have people and machines join over the network, without files, run `countersign init --invite`.',
    '',
  )
  const name = given.name ?? (await askName(session))
  const places = given.places ?? (await askPlaces(session))
  const founders =
    given.founders ?? (await askPeople(session, given.approvals ?? defaults.approvals))
  return { ...(await askRules(session, { ...given, name, founders })), places, founders }
}

/** Without `founders`, the number of approvals is checked when the people have joined. */
export async function askRules(
  session: Session,
  { founders, places: _places, ...given }: Partial<InitSettings>,
): Promise<RuleSettings> {
  const name = given.name ?? (await askName(session))
  const paths =
    given.paths ??
    (await ask(session, `Paths that people may change [${defaults.paths.join(' ')}]:`, (text) =>
      text === '' ? defaults.paths : parsePaths(wordsIn(text)),
    ))
  const approvals =
    given.approvals ??
    (await ask(
      session,
      `Approvals that a change needs, not counting its author [${defaults.approvals}]:`,
      (text) => {
        const approvals = text === '' ? defaults.approvals : parseApprovals(text)
        if (founders !== undefined) refuseTooFew(founders, approvals)
        return approvals
      },
    ))
  const rules: RuleSettings = { ...defaults, ...given, name, paths, approvals }
  // No later answer could repair these.
  refuseUnfitRules(rules)
  const lowRisk = given.lowRisk ?? (await askLowRisk(session, rules))
  const coolOff =
    given.coolOff ??
    (await ask(
      session,
      `Cool-off: how long a key added later must wait before it can approve (permanent) [${defaults.coolOff}]:`,
      (text) => (text === '' ? defaults.coolOff : parseCoolOff(text)),
    ))
  const chosen = await askStages(session, await askExtras(session, { ...rules, lowRisk, coolOff }))
  if (chosen.private !== undefined) return chosen
  const question = 'Make it private, so that only its members and services can read? [Y/n]'
  return { ...chosen, private: await ask(session, question, yesOrNo) }
}

async function askStages(session: Session, rules: RuleSettings): Promise<RuleSettings> {
  if (rules.stages !== undefined || !hasStages(rules)) return rules
  const question = 'Send each change to a tenth of the replicas first, and then to all? [Y/n]'
  return (await ask(session, question, yesOrNo)) ? rules : { ...rules, stages: false }
}

function askName(session: Session): Promise<string> {
  return ask(session, `Name of the cluster [${defaults.name}]:`, (text) =>
    text === '' ? defaults.name : parseName(text),
  )
}

function askLowRisk(session: Session, rules: RuleSettings): Promise<readonly string[]> {
  session.output.note(
    '',
    'The next answer is permanent. On all other paths, no policy can ever ask for fewer than 2 approvals.',
  )
  return ask(session, 'Paths where one approval is enough, e.g. /staging/** [none]:', (text) => {
    const lowRisk = isNone(text) ? [] : parsePaths(wordsIn(text))
    refuseUnfitRules({ ...rules, lowRisk })
    return lowRisk
  })
}

async function askExtras(session: Session, rules: RuleSettings): Promise<RuleSettings> {
  if (rules.pipelines) return rules
  const mayDecline = rules.emergencies === undefined && hasEmergencies(rules)
  session.output.note(
    '',
    'This rule is optional. An approved change can also add it later.',
    '  pipelines  a pipeline waits in `countersign gate` until people approve its release',
    hasLowRiskPipelines(rules)
      ? ['But only if you add pipelines now can one approval be enough for a low-risk deployment.']
      : [],
    mayDecline
      ? [
          'A rule for emergencies is included: two people change a value at once, and it is',
          'rolled back unless ratified in 24h. To leave it out, write no-emergencies.',
        ]
      : [],
  )
  return ask(session, 'Rules to add (pipelines) [none]:', (text) => {
    const words = isNone(text) ? [] : wordsIn(text.toLowerCase())
    if (
      words.some((word) => !['pipelines', 'stages', 'emergencies', 'no-emergencies'].includes(word))
    ) {
      throw badInput('Write pipelines, or press Enter for none.')
    }
    const chosen = {
      ...rules,
      ...Object.fromEntries(
        words.map((word) => [word.replace(/^no-/, ''), !word.startsWith('no-')]),
      ),
    }
    refuseUnfitRules(chosen)
    return chosen
  })
}

function isNone(text: string): boolean {
  return /^(none|no?|)$/i.test(text)
}

async function askPlaces(session: Session): Promise<readonly PlannedNode[]> {
  const here = await readdir(session.resolve('.'))
  const requests = here.filter((name) => name.endsWith(nodeRequestSuffix)).sort()
  session.output.note(
    '',
    'Enter the request file of each machine that will run a node. It comes from',
    '`countersign key new --node` there. For a host name or IP address in its place,',
    'the keys of that node are created on this computer.',
    'Use three (one may fail) or five (two may fail).',
  )
  const usually =
    requests.length === 0 ? 'three nodes on this machine' : escapeLine(requests.join(' '))
  return ask(session, `Machines, separated by spaces [${usually}]:`, (text) => {
    const words = text === '' ? requests : wordsIn(text)
    return words.length === 0 ? loopbackNodes() : planNodes(words.map(nodeIn), session.resolve)
  })
}

/** Converts an answer to the form that `--node` takes. */
function nodeIn(word: string, at: number): string {
  if (isRequestFile(word)) return word
  try {
    return endpointsText(parseNodeEndpoints(word.includes('=') ? word : `node-${at + 1}=${word}`))
  } catch {
    throw badInput(
      `"${word}" is not a host name or an IP address.`,
      'Write 10.0.0.11, or add the peer, client and status ports: db1:7100:7200:7300.',
    )
  }
}

async function askPeople(session: Session, approvals: number): Promise<readonly FounderSetting[]> {
  const { output } = session
  output.note(
    '',
    'Now the people who propose and approve. Each runs `countersign key new <name>`',
    'on their own computer and sends you the file <name>.key-request.json.',
  )
  const founders = await offerLocalRequests(session)
  for (;;) {
    const isEnough = founders.length > approvals
    if (founders.length === approvals + 1) {
      output.note(
        `Every change would need all ${founders.length} people. One lost key would block all changes`,
        'permanently. We recommend one more person.',
      )
    }
    const question = isEnough
      ? 'Key request file of another person [no more people]:'
      : `Key request file of person ${founders.length + 1}:`
    const founder = await ask(session, question, async (text) => {
      if (text === '') {
        refuseTooFew(founders, approvals)
        return null
      }
      const founder = await readFounder(session.resolve(text), text)
      refuseDuplicates([...founders, founder])
      return founder
    })
    if (founder === null) return founders
    founders.push(founder)
    output.note(founderLine(founder))
  }
}

/** Offers the key requests in the working directory, and returns them if the user accepts. */
async function offerLocalRequests(session: Session): Promise<FounderSetting[]> {
  const names = (await readdir(session.resolve('.'))).filter((name) =>
    name.endsWith('.key-request.json'),
  )
  const founders: FounderSetting[] = []
  for (const name of names.sort()) {
    const founder = await readFounder(session.resolve(name), name).catch(() => null)
    if (founder !== null) founders.push(founder)
  }
  if (founders.length === 0) return []
  session.output.note('Key requests in this folder:', founders.map(founderLine))
  const isWanted = await ask(session, 'Add these people? [Y/n]', yesOrNo)
  return isWanted ? founders : []
}

export function yesOrNo(text: string): boolean {
  if (/^(y|yes|)$/i.test(text)) return true
  if (/^no?$/i.test(text)) return false
  throw badInput('Answer y or n.')
}

/** Repeats the prompt until `read` accepts the answer. */
export async function ask<T>(
  { environment, output }: Session,
  question: string,
  read: (text: string) => T | Promise<T>,
): Promise<T> {
  for (;;) {
    const text = await environment.ask(`${question} `)
    if (text === null) throw cancelled('Cancelled. Nothing was created.')
    try {
      return await read(text.trim())
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (error.code === 'INTERNAL') throw thrown
      const { next } = error.details
      output.note(`  ${escapeLine(error.message)}${typeof next === 'string' ? ` ${next}` : ''}`)
    }
  }
}

function wordsIn(text: string): readonly string[] {
  return splitList(normalizeSigns(text).replaceAll(' ', ','))
}
