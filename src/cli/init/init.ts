import path from 'node:path'
import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import type { OpenSession } from '../command-module.js'
import { cancelled, usage } from '../../base/failures.js'
import { rememberAndWarn } from '../known-clusters.js'
import { accountOption } from '../people/key-request-file.js'
import { addChoices, choose } from './choose.js'
import { genesisDocument } from './genesis-document.js'
import type { InviteOptions } from './invite.js'
import { carriedSteps, nextSteps, pipelineSteps, reportingSteps } from './next-steps.js'
import { parseCoolOff } from './settings.js'
import {
  createCluster,
  exampleGenesisPlan,
  examplePeople,
  genesisKey,
  genesisPlanIn,
  hostPort,
  loopbackNodes,
  parseBasePort,
  pipelineId,
  planNodes,
  readGenesisPlan,
  requestCode,
  requestLine,
  warningsOf,
  withDeployments,
  withExampleAccounts,
  withExampleEmergencies,
  withExampleRollouts,
  type CreatedCluster,
  type GenesisPlan,
  type PlannedNode,
} from '../../tasks/provisioning/index.js'
import { exists, hasDraft, refuseExisting } from '../../base/durable-files.js'
import type { Session } from '../session.js'
import { gather, alsoNameOption, listenOption } from '../shared-options.js'
import { shortCode, type Signer } from '../../core/signing/index.js'
import { generateSigner } from '../../core/signing/key-file.js'

interface Options extends InviteOptions {
  readonly example?: true
  readonly genesisFile?: string
  readonly node?: readonly string[]
  readonly basePort?: string
  readonly place?: readonly string[]
  readonly alsoName?: readonly string[]
  readonly ifMissing?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .option(
      '--invite [host[:port]]',
      "let people and nodes join for 1h or --timeout, at this address of yours (port 7400) or at the URL of the Helm chart's page",
    )
    .option('--expect-people <names | n>', 'with --invite: whom to wait for, or how many with you')
    .option('--expect-nodes <names | n>', 'with --invite: which nodes to wait for, or how many')
    .option('--from-ssh [key]', 'with --invite: use an ssh key that you have as your own key')
    .option('--encrypt', 'with --invite: protect your new key file with a passphrase')
    .option(
      accountOption[0],
      'with --invite: an account of yours, e.g. email:alice@example.com; repeatable',
      gather,
    )
    .option(
      '--login <file>',
      'with --invite: let colleagues read with the login that this file describes',
    )
  addChoices(command)
    .option(
      '--example',
      'an example cluster: alice, bob, carol, an AI agent and a pipeline, with all keys in one folder',
    )
    .option(
      '--genesis-file <file>',
      'read people, keys, groups and policies from this file (docs/operating/founding.md#the-genesis-file)',
    )
    .option(
      '--node <request | id=host>',
      'a node: the .json request of `key new --node`, or id=host[:peer:client:status] if its keys are to be created here; repeatable (default: three nodes on this machine)',
      gather,
    )
    .option(
      '--base-port <port>',
      'for nodes on this machine: node 1 uses base+1, base+101 and base+201',
    )
    .option(...listenOption)
    .option(...alsoNameOption)
    .option('--place <id=folder>', "write a node's folder here, e.g. a volume; repeatable", gather)
    .option('--if-missing', 'do nothing and succeed if the cluster already exists')
    .action(async (options: Options) => {
      const session = open()
      const { output, directory } = session
      refuseMixed(options)
      const given = await placesOf(session, options)
      if (options.invite !== undefined) {
        await invite(session, options, given ?? [])
        return
      }
      const elsewhere = placementOf(options.place ?? [], given ?? loopbackNodes(), session.resolve)
      const lost = options.ifMissing === true ? await missingParts(directory, elsewhere) : null
      if (lost !== null) {
        const warnings = lost.map(missingPartWarning)
        const result = { directory, created: false, ...(lost.length > 0 && { lost, warnings }) }
        output.result(result, () => [`The cluster in ${directory} already exists.`])
        for (const warning of warnings) output.warn(warning)
        return
      }
      // Fail before the user has answered any prompt.
      await refuseExisting([directory, ...elsewhere.values()])
      const plan = await planInit(session, options, given)
      if (plan === null) return
      const { places } = plan
      if (options.listen !== undefined && places.every(({ request }) => request !== undefined)) {
        throw usage(
          '--listen does not apply to a request.',
          'Give it to `countersign key new --node`.',
        )
      }
      const created = await create(session, options, plan, elsewhere)
      if (options.example !== true) rememberAndWarn(session, created.genesis.name, directory)
      output.note(nextSteps(session, places, created), laterSteps(session, created))
    })
}

/** Writes the cluster folder, and prints the result. */
async function create(
  session: Session,
  options: Options,
  { founding, peopleKeys, places }: InitPlan,
  elsewhere: ReadonlyMap<string, string>,
): Promise<CreatedCluster> {
  const { output, directory, environment } = session
  const readers = readersOf(options, founding)
  const { stop, done } = session.abortOnInterrupt()
  const created = await createCluster({
    directory,
    places,
    ...definedFields({ listen: options.listen }),
    alsoNames: options.alsoName ?? [],
    elsewhere,
    founding: { ...founding, readers },
    peopleKeys,
    isExample: options.example === true,
    wallMs: environment.wallMs(),
    progress(what) {
      if (stop.signal.aborted) throw cancelled('Interrupted. Nothing was created.')
      output.progress(what)
    },
  }).finally(done)
  const warnings = warningsOf(created.genesis, options.example === true)
  output.result(
    {
      directory,
      created: true,
      clusterId: created.clusterId,
      shortCode: shortCode(created.clusterId),
      name: created.genesis.name,
      readers,
      nodes: created.nodes.map(({ id, folder, enrolment }) => {
        const place = places.find((each) => each.id === id)
        return {
          id,
          folder,
          configuration: enrolment === undefined ? path.join(folder, 'node.json') : '',
          ...(place?.request && { enrolment, shortCode: requestCode(place.request) }),
          peer: place === undefined ? '' : hostPort(place.host, place.peerPort),
          client: place === undefined ? '' : hostPort(place.host, place.clientPort),
          status: place === undefined ? '' : hostPort(place.host, place.statusPort),
        }
      }),
      people: created.genesis.people.map(({ id }) => id),
      ...definedFields(created, ['reporterKey']),
      warnings,
    },
    () => [
      `Created cluster "${created.genesis.name}" in ${directory}`,
      `  fingerprint  ${shortCode(created.clusterId)}`,
      readers === 'members'
        ? '  readers      only its members: it is private'
        : '  readers      anybody who reaches a node',
      // With an invitation, the list of people and nodes is right above.
      (options.invite === undefined || output.detail !== 'brief') && contentLines(created, places),
    ],
  )
  for (const warning of warnings) output.warn(warning)
  return created
}

/** A cluster is private unless its founders say otherwise. Only the example, whose keys are no secret, is open. */
function readersOf(options: Options, { readers }: GenesisPlan): 'members' | 'anybody' {
  const asked = options.public ? 'anybody' : options.private && 'members'
  if (asked !== undefined && readers !== undefined && asked !== readers) {
    throw usage(
      `The genesis file has \`readers: ${readers}\`.`,
      `Edit that, or leave out ${options.public ? '--public' : '--private'}.`,
    )
  }
  return asked ?? readers ?? (options.example ? 'anybody' : 'members')
}

function contentLines(created: CreatedCluster, places: readonly PlannedNode[]): string[] {
  return [
    `  cluster id  ${created.clusterId}`,
    `  nodes       ${places.map(({ id }) => id).join(', ')}`,
    ...places.flatMap(({ request }) => (request ? [`    ${requestLine(request)}`] : [])),
    `  people      ${created.genesis.people
      .filter(({ kind }) => kind !== 'service')
      .map(({ id }) => id)
      .join(', ')}`,
  ]
}

function laterSteps(session: Session, created: CreatedCluster): string[] {
  return [...reportingSteps(session, created), ...pipelineSteps(created)]
}

async function invite(
  session: Session,
  options: Options,
  given: readonly PlannedNode[],
): Promise<void> {
  const elsewhere = placementOf(options.place ?? [], given, session.resolve)
  const { foundByInvitation } = await import('./invite.js')
  await foundByInvitation(session, {
    options,
    places: given,
    async create(settings) {
      const { places } = settings
      const founding = await genesisPlanIn(genesisDocument(settings), '')
      // --listen is for the invitation here. A node that joins has its own.
      const { listen: _listen, ...others } = options
      const created = await create(
        session,
        others,
        { founding, peopleKeys: new Map(), places },
        elsewhere,
      )
      return [...carriedSteps(session, given, created), ...laterSteps(session, created)]
    },
  })
}

function refuseMixed(options: Options): void {
  const { example, genesisFile, draft, ifMissing, expectPeople, expectNodes, fromSsh, encrypt } =
    options
  if (options.invite === undefined) {
    if ((options.login ?? options.account) !== undefined)
      throw usage('--login and --account need --invite.', 'A genesis file has fields for both.')
    if ((expectPeople ?? expectNodes ?? fromSsh ?? encrypt) === undefined) return
    throw usage('--expect-people, --expect-nodes, --from-ssh and --encrypt need --invite.')
  }
  if ((example ?? genesisFile ?? draft ?? ifMissing) === undefined) return
  throw usage(
    '--invite does not go with --example, --genesis-file, --draft or --if-missing.',
    'Groups and further rules can be added by approved changes once the cluster runs.',
  )
}

/** Returns undefined if no option specifies the nodes. */
async function placesOf(session: Session, options: Options): Promise<PlannedNode[] | undefined> {
  if (options.node !== undefined && options.basePort !== undefined) {
    throw usage('Use --base-port or --node, not both. --node sets its own ports.')
  }
  if (options.basePort !== undefined) return loopbackNodes(parseBasePort(options.basePort))
  if (options.node === undefined) return undefined
  return planNodes(options.node, session.resolve)
}

function placementOf(
  given: readonly string[],
  places: readonly PlannedNode[],
  resolve: (file: string) => string,
): Map<string, string> {
  const placement = new Map<string, string>()
  for (const text of given) {
    const split = text.indexOf('=')
    const id = text.slice(0, split)
    if (split < 1 || split === text.length - 1) throw usage(`--place ${text}: write ID=FOLDER.`)
    if (!places.some((place) => place.id === id))
      throw usage(`--place ${text}: there is no node ${id}.`)
    if (places.some((place) => place.id === id && place.request !== undefined))
      throw usage(`--place ${text}: ${id} made its own folder.`)
    if (placement.has(id)) throw usage(`--place names ${id} twice.`)
    placement.set(id, resolve(text.slice(split + 1)))
  }
  return placement
}

/**
 * Returns what is missing from an existing cluster: the ids of nodes without a folder, and `cluster.json`. Returns null
 * if no node is left or `init` never finished. `init` writes the node folders first and `cluster.json` last.
 */
async function missingParts(
  directory: string,
  elsewhere: ReadonlyMap<string, string>,
): Promise<readonly string[] | null> {
  const nodes: string[] = []
  for (const [id, folder] of elsewhere) {
    if (!(await exists(path.join(folder, 'node.json')))) nodes.push(id)
  }
  if (elsewhere.size > 0 && nodes.length === elsewhere.size) return null
  if (await exists(path.join(directory, clusterFile))) return nodes
  return elsewhere.size === 0 || (await hasDraft(directory)) ? null : [...nodes, clusterFile]
}

const clusterFile = 'cluster.json'

function missingPartWarning(what: string): string {
  if (what === clusterFile) {
    return 'cluster.json and the keys in its folder are missing. The nodes can run without them. Restore the folder from a copy.'
  }
  return (
    `the folder of ${what} is missing. The other nodes can run. Do not start ${what} again: it has lost its votes and could vote twice. ` +
    `Replace it: \`countersign node replace ${what} --with NEW-ID --peer HOST:PORT\`.`
  )
}

interface InitPlan {
  readonly founding: GenesisPlan
  readonly peopleKeys: ReadonlyMap<string, Signer>
  readonly places: readonly PlannedNode[]
}

/** Returns null with `--draft`. */
async function planInit(
  session: Session,
  options: Options,
  given: readonly PlannedNode[] | undefined,
): Promise<InitPlan | null> {
  const { example = false, genesisFile, stages = false } = options
  if (options.stages !== undefined && genesisFile !== undefined) {
    throw usage(
      `${stages ? '--stages' : '--no-stages'} does not apply to a genesis file.`,
      'Its rules have `stages`, or do not: docs/guides/rollouts.md#set-up-stages.',
    )
  }
  if (
    (options.lowRisk ?? options.pipelines ?? options.emergencies) &&
    (example || genesisFile !== undefined)
  ) {
    throw usage(
      '--low-risk, --pipelines and --emergencies do not apply to --example or a genesis file.',
      'Use them with --draft to see what they write into a genesis file.',
    )
  }
  const { name, person, approvals, coolOff } = options
  if (
    (name ?? person ?? options.path ?? approvals) !== undefined &&
    (example || genesisFile !== undefined)
  ) {
    throw usage(
      '--name, --person, --path and --approvals do not apply to --example or a genesis file.',
      'Use them with --draft to see what they write into a genesis file.',
    )
  }
  if (coolOff !== undefined && genesisFile !== undefined) {
    throw usage('--cool-off does not apply to a genesis file.', 'Write its `coolOff` instead.')
  }
  if (options.lowRiskPipelines === false && genesisFile !== undefined) {
    throw usage(
      '--no-low-risk-pipelines does not apply to a genesis file.',
      'Write `lowRiskPipelines: deny` under its `floor`.',
    )
  }
  if (options.emergencies === false && genesisFile !== undefined) {
    throw usage(
      '--no-emergencies does not apply to a genesis file.',
      'Remove its rules of `kind: emergency` instead.',
    )
  }
  if (example && genesisFile !== undefined) {
    throw usage('Use --example or --genesis-file, not both.')
  }
  if (example && options.draft !== undefined) {
    throw usage(
      'Use --example or --draft, not both.',
      'A draft holds no private keys. For a file to edit, name its people with --person.',
    )
  }
  if (!example && genesisFile === undefined) {
    const chosen = await choose(session, options, given)
    if (chosen === null) return null
    const founding = await genesisPlanIn(chosen.document, '')
    return { founding, peopleKeys: new Map(), places: chosen.places }
  }
  const places = given ?? loopbackNodes()
  if (genesisFile !== undefined) {
    if (options.draft !== undefined)
      session.output.warn('--draft has no effect with --genesis-file.')
    const founding = await readGenesisPlan(session.resolve(genesisFile))
    return { founding, peopleKeys: new Map(), places }
  }
  const peopleKeys = new Map<string, Signer>()
  const keys = examplePeople.map(({ id, uses }) => {
    const signer = generateSigner()
    peopleKeys.set(id, signer)
    return genesisKey(id, signer, uses)
  })
  const pipeline = generateSigner()
  peopleKeys.set(pipelineId, pipeline)
  const pipelineKey = genesisKey(pipelineId, pipeline, ['propose'])
  const plan = {
    ...exampleGenesisPlan(keys),
    ...(coolOff !== undefined && { coolOff: parseCoolOff(coolOff) }),
  }
  const founding = withExampleRollouts(withDeployments(withExampleAccounts(plan), pipelineKey), {
    nodes: places.length,
    stages,
  })
  return {
    founding: options.emergencies === false ? founding : withExampleEmergencies(founding),
    peopleKeys,
    places,
  }
}
