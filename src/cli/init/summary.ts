/** What founders are shown of a new cluster. */
import type { Genesis } from '../../core/approval/index.js'
import {
  endpointsText,
  hostPort,
  loopbackNodes,
  reporterId,
  requestLine,
} from '../../tasks/provisioning/index.js'
import { keyKindText } from '../../domain/governance/index.js'
import { genesisLines, loginLines, personLines } from '../present/genesis-sheet.js'
import { escapeLine, flatLines, shellWord } from '../terminal-text.js'
import {
  approvalsMin,
  hasEmergencies,
  hasHotfixes,
  hasLowRiskPipelines,
  hasStages,
  isPrivate,
  lowRiskGlobs,
  ordinaryPaths,
  stagingPaths,
  proposesSettings,
  type FounderSetting,
  type InitSettings,
  type RuleSettings,
} from './settings.js'
import { usualRules } from './usual-genesis.js'

/** `listed` has the lines of people and nodes that stand above already. Those are only counted. */
export function summaryLines(
  chosen: InitSettings,
  directory: string,
  listed: ReadonlySet<string> = new Set(),
): string[] {
  const section = (title: string, lines: readonly string[]): string[] => {
    const rest = lines.filter((line) => !listed.has(line.trim()))
    const above = lines.length - rest.length
    if (above === 0) return [title, ...rest]
    return [`${title}: the ${above} above${rest.length === 0 ? '' : ', and'}`, ...rest]
  }
  return flatLines([
    '',
    `Cluster "${chosen.name}", in ${escapeLine(directory)}`,
    section(
      '  nodes',
      chosen.places.map(({ id, host, peerPort, request }) =>
        request === undefined
          ? `    ${id}  ${hostPort(host, peerPort)}  (keys are created on this computer)`
          : `    ${requestLine(request)}`,
      ),
    ),
    section(
      '  people (ask each whether they see the same fingerprint)',
      chosen.founders.map((founder) => `  ${founderLine(founder)}`),
    ),
    chosen.founders.length === chosen.approvals + 1 &&
      '    With so few, one lost key blocks all changes permanently. We recommend one more person.',
    '  rules (an approved change can alter them)',
    ruleLines(chosen).map((line) => `    ${line}`),
    permanentLines(chosen),
    '',
  ])
}

export function founderLine(founder: FounderSetting): string {
  const { id, keyCode, file, accounts = [] } = founder
  const facts = [file, keyKindText(founder), ...accounts].filter((fact) => typeof fact === 'string')
  return `  ${id}  key ${keyCode}${facts.length === 0 ? '' : `  (${escapeLine(facts.join(', '))})`}`
}

/** Sums up a genesis for those who join. One that `init` does not make from its options is shown whole. */
export function briefGenesisLines(genesis: Genesis): string[] {
  const rules = usualRules(genesis)
  if (rules === undefined) {
    return [
      'This cluster is not what `init` creates by itself. Read all of it:',
      ...genesisLines(genesis),
      '',
    ]
  }
  const { people, keys } = genesis
  const humans = people.filter(({ kind }) => kind === 'human')
  const details = humans.flatMap((person) => personLines(person, keys))
  return flatLines([
    'Rules (all of them, with every key: countersign genesis)',
    ruleLines(rules).map((line) => `  ${line}`),
    hasLowRiskPipelines(rules) && pipelinesLine(rules),
    `  a key that is added later can approve after ${rules.coolOff}`,
    people.some(({ id, kind }) => id === reporterId && kind === 'service') &&
      `  the founder has the key of "${reporterId}", whose reports can pass or fail a stage`,
    details.length > 0 && `  ${details.join('. ')}`,
  ])
}

function ruleLines(rules: RuleSettings): string[] {
  const { approvals, lowRisk, pipelines } = rules
  const paths = ordinaryPaths(rules).join(' ')
  const others = `${approvals} approvals, not counting the author`
  const emergency = `  in an emergency 1 approval; it is rolled back unless ${approvals} ratify it within 24h`
  return [
    paths !== '' && `${paths}  ${others}`,
    hasStages(rules) && '  it reaches 10 % of the replicas for 5m, and then all of them',
    hasEmergencies(rules) && emergency,
    lowRisk.length > 0 && `${lowRisk.join(' ')}  1 approval, not counting the author`,
    ...stagingPaths(rules).map((glob) => `${glob}  ${others}`),
    'for 15m, one person can roll such a change back',
    '  the nodes do so if replicas fail with it',
    pipelines &&
      `/deployments/**  pipelines may propose; ${approvals} approvals; one person can reject, or revoke for 1h`,
    hasHotfixes(rules) && emergency,
    proposesSettings(rules) &&
      `pipelines may propose settings too, within their scope; at least ${approvalsMin} approvals`,
    pipelines && 'with `gate --then`, production waits until 15m after the approval for staging',
    `/sys/** (people, keys, policies, nodes)  ${others}`,
    isPrivate(rules)
      ? 'only members can read, and services only their own settings'
      : 'anybody who reaches a node can read',
    ...loginLines(rules),
  ].filter((line) => typeof line === 'string')
}

function pipelinesLine(rules: RuleSettings): string {
  return `  a standing approval can let a pipeline change ${lowRiskGlobs(rules).join(' ')} with 1 approval`
}

export function permanentLines(rules: RuleSettings): string[] {
  const { name, coolOff } = rules
  const lowRisk = lowRiskGlobs(rules)
  return [
    'Permanent (only a new cluster can change these):',
    `  the name "${name}"`,
    lowRisk.length === 0
      ? `  at least ${approvalsMin} approvals on every path, except in an emergency (--low-risk names paths where 1 is enough)`
      : `  1 approval can be enough on ${lowRisk.join(' ')}; elsewhere at least ${approvalsMin}, except in an emergency`,
    ...(hasLowRiskPipelines(rules)
      ? [`${pipelinesLine(rules)} (--no-low-risk-pipelines forbids that)`]
      : []),
    `  a key that is added later can approve after ${coolOff}`,
  ]
}

/** Founders who see no summary must still learn of the rules that they did not ask for. */
export function defaultLines(rules: RuleSettings): string[] {
  return flatLines([
    rules.stages === undefined &&
      hasStages(rules) &&
      'What an invited service reads goes out in stages (--no-stages sends it to all replicas at once).',
    rules.emergencies === undefined &&
      hasEmergencies(rules) &&
      `In an emergency, an author and 1 approver can change a value${hasHotfixes(rules) ? ' or deploy' : ''} at once (--no-emergencies leaves that rule out).`,
  ])
}

export function sameCommandLines(chosen: InitSettings): string[] {
  return [
    'The same as one command:',
    ...initLines(optionsOf(chosen)),
    'Add --draft founding.yaml to get a file that you can edit first.',
    '',
  ]
}

/** Prints one option per line, so that the command can be pasted even from a narrow terminal. */
export function initLines(options: readonly string[]): string[] {
  const lines = ['  countersign init', ...options.map((option) => `    ${option}`)]
  return lines.map((line, at) => (at < options.length ? `${line} \\` : line))
}

function optionsOf(chosen: InitSettings): string[] {
  const { name, founders, paths, approvals, coolOff } = chosen
  return [
    `--name ${shellWord(name)}`,
    ...founders.map(({ file = '' }) => `--person ${shellWord(file)}`),
    ...paths.map((path) => `--path ${shellWord(path)}`),
    ...chosen.lowRisk.map((path) => `--low-risk ${shellWord(path)}`),
    ...(chosen.lowRiskPipelines === false ? ['--no-low-risk-pipelines'] : []),
    `--approvals ${approvals}`,
    `--cool-off ${shellWord(coolOff)}`,
    ...(isPrivate(chosen) ? [] : ['--public']),
    ...(chosen.stages === false ? ['--no-stages'] : []),
    ...(['stages', 'pipelines', 'emergencies'] as const).flatMap((name) =>
      chosen[name] ? [`--${name}`] : [],
    ),
    ...(chosen.emergencies === false ? ['--no-emergencies'] : []),
    ...nodeOptions(chosen),
    '--yes',
  ]
}

export function nodeOptions({ places }: InitSettings): string[] {
  const isUsual = JSON.stringify(places) === JSON.stringify(loopbackNodes())
  if (isUsual) return []
  return places.map(
    (place) => `--node ${place.file === undefined ? endpointsText(place) : shellWord(place.file)}`,
  )
}
