import type { Command } from 'commander'
import {
  checkRulesSatisfiable,
  decodeGenesis,
  documentsIn,
  featureLevelMax,
  governedBy,
  overlay,
  type Genesis,
  type Governed,
  type PolicyDocument,
  type Metric,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { counted } from '../../base/wording.js'
import type { CountersignClient } from '../../client/api/index.js'
import { encodeCanonical, sha256Hex, type Json } from '../../core/signing/index.js'
import type { OpenSession } from '../command-module.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { readDocument } from '../../domain/formats/index.js'
import { checkRemarks } from './check-remarks.js'
import { policyName, policyNameOf, readPolicy } from './read-policy.js'
import { rolloutRemarks, type PolicyRemark } from './rollout-remarks.js'
import { ignoring, unlessRefused, usage, withAdvice } from '../../base/failures.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { isSameWritten } from '../../domain/differences/index.js'
import { adviceOnGroupOfRule } from '../people/missing-group.js'
import { checkOrigin } from './printed-policy.js'

interface Options {
  readonly name?: string
  readonly genesis?: string
  readonly offline?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<file>', 'a policy in YAML')
    .option('--name <name>', 'name of the policy (default: the file name)')
    .option('--genesis <genesis.json>', 'check against the people in this genesis file')
    .option('--offline', 'check only the format, without a cluster')
    .action(async (file: string, options: Options) => {
      const session = open()
      if (options.offline === true && options.genesis !== undefined) {
        throw usage('Use either --offline or --genesis, not both.')
      }
      const name = nameOf(file, options.name)
      const { document, origin, policy } = await readPolicy(session.resolve(file), file)
      if ((options.offline ?? options.genesis) === undefined)
        await checkOrigin(session, name, { document, origin })
      const { against, governed } = await checkPolicy(session, options, name, policy)
      const remarks = [
        ...ineffectiveFields(policy),
        ...ticketRemarks(policy),
        ...rolloutRemarks(policy, governed),
        ...(governed === undefined ? [] : checkRemarks(governed, policy)),
        ...(against === 'cluster' ? await watchRemarks(await session.client(), policy) : []),
      ]
      const canonical = encodeCanonical(document)
      session.output.result(
        {
          name,
          judgedAgainst: against,
          rules: policy.rules.map(({ id }) => id),
          bytes: canonical.length,
          sha256: sha256Hex(canonical),
          remarks,
        },
        () => [
          `policy ${escapeLine(name)}: ${counted(policy.rules.length, 'rule')}, ${against === 'form' ? 'valid format (people and groups not checked)' : `valid for this ${against}`}`,
        ],
      )
      for (const { rule, field, message } of remarks) {
        session.output.warn(`rule ${escapeLine(rule)}, ${field}: ${message}`)
      }
      if (against === 'cluster') session.output.note(await nextStep(session, name, file, document))
    })
}

async function nextStep(
  session: Session,
  name: string,
  file: string,
  document: Json,
): Promise<string> {
  const path = `/sys/policies/${name}`
  const read = await (await session.client()).get(path).catch(ignoring('UNKNOWN_PATH'))
  if (isSameWritten(read?.value.content, { kind: 'value', value: document })) {
    return 'It is the same as the policy in force.'
  }
  const aim = read === undefined ? 'To add it as a new policy' : 'To replace the policy in force'
  return `${aim}: countersign propose --set-file ${path}=${escapeLine(shellWord(file))} --title "..."`
}

function nameOf(file: string, given: string | undefined): string {
  const instead = 'Say which policy it is: --name prod.'
  return given === undefined ? policyNameOf(file, instead) : policyName(given, instead)
}

/** Checks that enough people can approve under this policy, together with the other active policies. */
async function checkPolicy(
  session: Session,
  options: Options,
  name: string,
  policy: PolicyDocument,
): Promise<{
  readonly against: 'cluster' | 'genesis' | 'form'
  readonly governed?: Governed
}> {
  if (options.offline === true) return { against: 'form' }
  const { genesis, governed } =
    options.genesis === undefined
      ? await fromCluster(session)
      : await fromGenesis(session.resolve(options.genesis))
  const after = overlay(governed, [{ kind: 'policy', name, value: policy }])
  const fault = checkRulesSatisfiable(after, genesis.floor, 'policy', featureLevelMax)
  if (fault !== null) {
    const error = CountersignError.fromRefusal(fault)
    const next = adviceOnGroupOfRule(fault, [...governed.groups()])
    throw next === undefined ? error : withAdvice(error, next)
  }
  return { against: options.genesis === undefined ? 'cluster' : 'genesis', governed: after }
}

interface Basis {
  readonly genesis: Genesis
  readonly governed: Governed
}

async function fromCluster(session: Session): Promise<Basis> {
  const { genesis } = await session.cluster()
  const client = await session.client()
  const { governed } = await readGovernance(client, genesis)
  return { genesis, governed }
}

async function fromGenesis(file: string): Promise<Basis> {
  const { genesis } = unlessRefused(decodeGenesis(encodeCanonical(await readDocument(file))))
  return { genesis, governed: governedBy(genesis) }
}

function ineffectiveFields(policy: PolicyDocument): PolicyRemark[] {
  const bakes = policy.rules.some(({ bake, stages }) => (bake ?? stages) !== undefined)
  const message =
    'a rollback is only possible during the bake time, and no rule of this policy has `bake`'
  return policy.rules
    .filter(({ rollback }) => rollback?.plan === 'inverse' && !bakes)
    .map(({ id }) => ({ rule: id, field: 'rollback', message }))
}

const endsWithinName = /\/\/[^/]+\/.*[A-Za-z0-9]$/

function ticketRemarks({ rules }: PolicyDocument): PolicyRemark[] {
  return rules.flatMap(({ id, ticket = [] }) =>
    (ticket === 'required' ? [] : ticket)
      .filter((prefix) => endsWithinName.test(prefix))
      .map((prefix) => ({
        rule: id,
        field: 'ticket',
        message: `${prefix} also allows ${prefix}-other: end the prefix with a slash or another separator`,
      })),
  )
}

async function watchRemarks(
  client: CountersignClient,
  policy: PolicyDocument,
): Promise<readonly PolicyRemark[]> {
  if (policy.rules.every(({ bake }) => bake?.watch === undefined)) return []
  const { value: entries } = await client.list('/sys/signals/')
  const metrics = new Map(documentsIn('signal', entries).map((metric) => [metric.name, metric]))
  return policy.rules.flatMap(({ id, bake }) =>
    (bake?.watch ?? []).flatMap((name) => {
      const message = metricWarning(name, metrics.get(name))
      return message === null ? [] : [{ rule: id, field: 'bake.watch', message }]
    }),
  )
}

function metricWarning(name: string, metric: Metric | undefined): string | null {
  if (metric === undefined) return `there is no metric ${name}: define it at /sys/signals/${name}`
  if (metric.sources.length > 1) return null
  return `${name} has only one source: that source alone controls what the nodes see`
}
