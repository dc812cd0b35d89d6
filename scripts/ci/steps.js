/**
 * The steps of `.ci/run`. Each is an npm script that a developer can also run.
 *
 * - `npm`: its arguments, divided by spaces.
 * - `seconds`: its class in `cost`.
 * - `cores`, `isBackground`: how it is scheduled (../test/scheduler.js).
 * - `tools`: what must be installed first (tools.js).
 * - `always`, or else `paths`: it runs if the name of a touched file begins with one of them. With neither, it runs
 *   only in `--all`.
 * - `partOf`: `--all` leaves it out, because that step does the same and more.
 */

/** The processor time that two cores have in 20 minutes, less the installation and some idle time. */
export const budgetSeconds = 1800

/**
 * The classes of processor time, in seconds. They decide only the order of the steps, how many fit into the budget, and
 * when one counts as hung. The end of a run shows the measured times: move a step if another class is nearer.
 */
const cost = { tiny: 10, short: 25, medium: 60, long: 150, longest: 400 }

const under = (folder, names) => names.split(' ').map((name) => `${folder}/${name}`)

const rules = under('src', 'signing/ approval/ audit/ state-machine/')
const raft = ['src/raft/', 'src/node/engine/']
const node = under('src', 'raft/ storage/ wire/ node/ server/')
const gate = under('src', 'cli/deployments/ client/deployments/ client/gate/ kubernetes/')
const rollouts = under('src', 'incidents/ node/incidents/ node/signals/ node/units/')

/** After a change here, `--all` is due. */
export const corePaths = [...rules, 'src/base/', ...node]

/** `npm test` shares out the cores among its own processes. */
const wholeMachine = { cores: Infinity }
/** These steps need a stable leader. On two cores only background steps and those that mostly wait fit beside them. */
const stableLeader = { cores: 1.5 }
const background = { cores: 1, isBackground: true }

/** The slow test files whose names begin with one of `tests`. Touching one of those also selects the step. */
function slowTests(subject, seconds, tests, { paths, ...more }) {
  const name = `slow tests of ${subject}`
  const npm = `test -- --slow ${tests.join(' ')}`
  return { name, npm, seconds, cores: 1, paths: [...tests, ...paths], partOf: 'all tests', ...more }
}

const processes = (names) => under('test/system/process', names)

/** Exit code 2 means that this machine cannot inject the fault. That is neither a pass nor a failure. */
function nemesis(name, more) {
  const npm = `run chaos -- --seconds 10 --nemesis ${name}`
  return { name: `chaos ${name}`, npm, seconds: cost.short, cores: 1, notExercisedCode: 2, ...more }
}

const nemeses = (names) => under('cluster/chaos/nemeses', names)

/** Each seed is a run of 60 virtual seconds. */
function simulation(level, seeds, twice, more) {
  const npm = `run simulate -- --level ${level} --seeds ${seeds} --twice ${twice} --threads 1 --set {"faultyMs":58000}`
  return { name: `${seeds} ${level} seeds`, npm, ...background, ...more }
}

// prettier-ignore
export const steps = [
  // The linter is one long process. In the background it would get little time, and end long after all others.
  { name: 'check', npm: 'run check', seconds: cost.longest, ...wholeMachine, always: true },
  { name: 'docs', npm: 'run docs', seconds: cost.short, ...background,
    paths: ['docs/', 'README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', 'scripts/docs/', 'src/client/'] },
  { name: 'alerts', npm: 'run check:alerts', seconds: cost.tiny, ...background, tools: ['prometheus'],
    paths: ['cluster/monitoring/'] },

  // The quick tests include the recorded logs.
  { name: 'quick tests', npm: 'test', seconds: cost.longest, ...wholeMachine, tools: ['ssh', 'prometheus', 'tofu', 'bubblewrap'],
    always: true, partOf: 'all tests' },
  { name: 'all tests', npm: 'run test:all', seconds: 3 * cost.longest, ...wholeMachine,
    tools: ['ssh', 'prometheus', 'tofu', 'bubblewrap', 'yaml', 'java', 'strace', 'systemd', 'portable', 'nginx', 'haproxy'] },
  slowTests('rules and proofs', cost.short, under('test', 'signing/ audit/'), { ...background,
    paths: under('src', 'signing/ audit/') }),
  slowTests('the state machine', cost.medium, under('test', 'state-machine/ queries/'), { ...background,
    paths: [...rules, ...under('src', 'queries/ describe/ risk/')] }),
  slowTests('the approval model', cost.medium, ['test/faults/approval-model/'], { ...background,
    paths: [...rules, ...under('src', 'queries/ describe/ formats/ client/ cli/present/ server/access/ daemons/exec/ daemons/file-agent/ node/notifications/')] }),
  slowTests('Raft and the simulator', cost.medium, under('test', 'raft/ faults/simulation/'), { ...background,
    paths: [...raft, 'src/state-machine/', ...rollouts] }),
  slowTests('the formal model', cost.tiny, ['test/faults/formal/'], { paths: ['src/raft/'] }),
  slowTests('parsers', cost.tiny, under('test', 'formats/ faults/fuzz/'), { tools: ['yaml', 'java'],
    paths: under('src', 'formats/ wire/ signing/') }),
  slowTests('incidents', cost.short, ['test/incidents/', ...processes('response signals')], { paths: rollouts }),
  slowTests('storage', cost.short, ['test/storage/'], { paths: ['src/storage/'] }),
  slowTests('the node', cost.medium, ['test/node/'], { paths: under('src', 'node/ risk/ queries/') }),
  slowTests('the layers of writes', cost.tiny, ['test/bench/layers'], { paths: ['test/bench/layers/', 'src/state-machine/machine.ts'] }),
  slowTests('the server', cost.short, ['test/server/', ...processes('tracing open-log')], { paths: under('src', 'server/ wire/ queries/') }),
  slowTests('the client', cost.tiny, ['test/client/'], { paths: under('src', 'client/ describe/') }),
  slowTests('the command line', cost.medium, ['test/cli/'], { paths: under('src', 'cli/ client/ describe/ provisioning/') }),
  slowTests('daemons', cost.medium, ['test/daemons/', ...processes('edge exec trial-verdicts exec-passes-on witness deployments older-readers')], {
    tools: ['bubblewrap', 'nginx', 'haproxy'],
    paths: [...gate, ...under('src', 'daemons/ cli/daemons/ cli/kubernetes/ client/config/ client/follow/ client/unit/')] }),
  slowTests('the file agent with real servers', cost.medium, processes('agent-servers'), {
    tools: ['nginx', 'haproxy'], paths: under('src', 'daemons/file-agent/ client/unit/') }),
  slowTests('services', cost.medium, processes('service-record service-keys services-review stopped-readers turns routine-units'), {
    paths: under('src', 'cli/daemons/ cli/join/ node/analysis/services/ server/reports/') }),
  slowTests('retiring and renaming', cost.long, processes('service-lifecycle'), {
    paths: under('src', 'cli/services/ state-machine/services/') }),
  slowTests('the view of services', cost.short, processes('services-view'), {
    paths: under('src', 'queries/fleet/ cli/services/ server/reports/') }),
  slowTests('units that share trials', cost.medium, processes('trial-units'), {
    tools: ['bubblewrap'], paths: under('src', 'server/trials/ daemons/trial/ daemons/exec/ cli/daemons/') }),
  slowTests('the nodes of Kubernetes', cost.medium, processes('kubernetes-nodes'), {
    paths: ['docs/kubernetes-nodes.md', 'docs/scheduled-backups.md', ...under('cluster', 'kubernetes/ systemd/'),
      ...under('src', 'base/tunnel.ts server/grpc/ client/ cli/route.ts cli/backup/ cli/join/')] }),
  slowTests('pods', cost.medium, processes('pods'), {
    tools: ['bubblewrap', 'nginx', 'portable'],
    paths: [...under('cluster', 'kubernetes/ portable/'), ...under('docs', 'kubernetes-services.md trials-in-pods.md'),
      ...under('src', 'cli/daemons/ cli/join/ daemons/exec/ daemons/trial/sandbox/ daemons/own-tools.ts')] }),
  slowTests('the first week', cost.medium, processes('first-week'), { paths: ['docs/first-week.md', 'src/cli/join/'] }),
  slowTests('the example service', cost.medium, processes('example-service'), { tools: ['bubblewrap'],
    paths: ['README.md', 'cluster/start.ts', 'cluster/example/', 'src/daemons/trial/'] }),
  slowTests('founding', cost.long, processes('founding invitations certificates identity own-node-keys federation'), {
    paths: under('src', 'provisioning/ server/invitations/ cli/init/ cli/join/ cli/certificates/ cli/federation/') }),
  slowTests('backups', cost.medium, processes('backup restore pruned-log downgrade snapshot-increments'), {
    paths: under('src', 'cli/backup/ server/maintenance/ provisioning/restore/ state-machine/epoch/ node/snapshots/ storage/') }),
  slowTests('failing nodes', cost.medium, processes('clock disk-full kill-loop power-cut'), { paths: node }),
  slowTests('signals and surroundings', cost.short, processes('signal-table surroundings'), {
    paths: under('src', 'base/process-signals.ts base/standard-streams.ts cli/process-environment.ts cli/loader/') }),
  slowTests('deployment files', cost.tiny, processes('compose manifests systemd native-modules'), {
    tools: ['strace', 'systemd'],
    paths: ['docker-compose.yml', 'scripts/build/', ...under('cluster', 'Dockerfile kubernetes/ systemd/')] }),
  slowTests('chaos and attacks', cost.short, ['test/system/cluster/', ...processes('attack chaos')], {
    paths: under('cluster', 'chaos/ attack/ harness/') }),

  // A run reports only half of this step's time, because nobody waits for the browser's own processes.
  { name: 'page', npm: 'run test:page', seconds: cost.longest, ...wholeMachine, tools: ['chromium', 'nginx', 'bubblewrap'], always: true },
  { name: 'Python client', npm: 'run test:python', seconds: cost.medium, cores: 0.5, tools: ['python', 'protoc', 'ssh'],
    always: true },
  { name: 'Go client', npm: 'run test:go', seconds: cost.short, cores: 1, tools: ['go', 'protoc'], always: true },
  { name: 'Kubernetes', npm: 'run test:kubernetes', seconds: cost.long, cores: 0.5, tools: ['kubernetes'],
    paths: ['src/daemons/kubernetes/', 'src/daemons/file-agent/', 'src/client/deployments/', 'cluster/kubernetes/',
      'cluster/harness/kubernetes-api.ts', 'cluster/harness/admission-webhook.ts', 'test/system/kubernetes/',
      'src/kubernetes/', 'src/cli/kubernetes/', 'docs/releases.md'] },
  { name: 'Gitea', npm: 'run test:gitea', seconds: cost.short, cores: 1, tools: ['gitea'],
    paths: ['src/client/forge/', 'src/client/import/', 'src/cli/settings/pull-request', 'cluster/pipelines/',
      'cluster/harness/gitea.ts', 'test/system/gitea/'] },
  { name: 'package', npm: 'run test:install', seconds: cost.long, cores: 1, usesRegistry: true,
    paths: ['package.json', 'package-lock.json', 'scripts/build/', 'scripts/run.js', 'test/system/install/'] },

  { name: 'demo', npm: 'run demo', seconds: cost.short, ...stableLeader, always: true },
  { name: 'day demo', npm: 'run day-demo', seconds: cost.long, ...stableLeader,
    paths: ['src/state-machine/standing/', 'src/state-machine/temporary/', 'src/client/gate/', 'cluster/demos/day/'] },
  { name: 'incident demo', npm: 'run incident-demo', seconds: cost.short, cores: 1, tools: ['prometheus'],
    paths: [...rollouts, 'cluster/demos/incident/'] },
  { name: 'deploy demo', npm: 'run deploy-demo', seconds: cost.short, ...stableLeader,
    tools: ['kubernetes', 'ssh', 'prometheus'],
    paths: [...gate, 'src/daemons/file-agent/', 'src/daemons/kubernetes/apply/', 'cluster/demos/deploy/'] },
  { name: 'outages', seconds: cost.long, ...stableLeader,
    npm: 'run outages -- --only blank-field,health-check,removed-minimum,crash-loop --harmless 2 --staged-only --heartbeat-ms 6000',
    paths: [...rollouts, 'src/state-machine/stages/', 'src/client/unit/', 'src/daemons/exec/', 'cluster/outages/'] },
  { name: 'outage of haproxy', npm: 'run outages -- --only wrong-port', seconds: cost.short, ...stableLeader, tools: ['haproxy'],
    paths: ['src/daemons/file-agent/', 'cluster/outages/'] },
  { name: 'trials of real programs', seconds: cost.short, ...stableLeader, tools: ['bubblewrap', 'nginx', 'haproxy'],
    npm: 'run trials -- --only nginx-try-files-without-fallback,haproxy-brace-without-space --files full',
    paths: ['src/daemons/trial/', 'src/daemons/made-up/', 'cluster/trials/'] },
  { name: 'attacks', npm: 'run attack', seconds: cost.long, ...stableLeader,
    paths: [...rules, 'src/client/proofs.ts', 'src/daemons/witness/', 'cluster/attack/'] },

  // test/system/process/chaos.test.ts makes the same run, and also checks its report.
  nemesis('kill', { always: true, partOf: 'all tests' }),
  nemesis('power-cut', { always: true }),
  nemesis('partition', { always: true }),
  ...['kill-all', 'pause', 'rolling-restart'].map((name) => nemesis(name, { paths: nemeses('processes.ts') })),
  ...['one-way', 'bridge', 'slow-link'].map((name) =>
    nemesis(name, { paths: ['src/node/transport/', ...nemeses('network.ts')] })),
  nemesis('byte-flip', { paths: ['src/storage/', 'src/node/recovery/', ...nemeses('damage.ts')] }),
  nemesis('disk-full', { paths: ['src/storage/', ...nemeses('disks.ts small-disk.ts')] }),
  nemesis('log-disk-full', { paths: ['src/server/log-output.ts', ...nemeses('outputs.ts small-disk.ts')] }),
  nemesis('clock-jump', { paths: ['src/state-machine/log-time.ts', ...nemeses('clocks.ts')] }),
  nemesis('membership', { seconds: cost.medium,
    paths: ['src/raft/membership/', 'src/node/membership/', ...nemeses('membership.ts')] }),
  nemesis('expired-certificate', { paths: ['src/node/transport/', ...nemeses('certificates.ts')] }),
  nemesis('heavy-readers', { seconds: cost.long, ...wholeMachine, paths: ['src/base/turns.ts', ...nemeses('readers.ts')] }),
  nemesis('mixed-version', { seconds: cost.medium, ...stableLeader,
    paths: ['src/wire/', 'src/approval/bodies/features.ts', 'cluster/chaos/builds.ts', ...nemeses('versions.ts')] }),
  { name: 'chaos delivery', npm: 'run chaos:delivery -- --seed 1 --rounds 1 --nodes 1', seconds: cost.medium, cores: 1,
    paths: ['cluster/chaos/delivery/', ...under('src', 'client/unit/ client/config/ daemons/exec/ daemons/file-agent/ cli/daemons/')] },
  { name: 'chaos life', npm: 'run chaos:life', seconds: cost.longest, ...wholeMachine, tools: ['python', 'go'], notExercisedCode: 2 },

  // Most seeds simulate only the Raft core, which is faster.
  simulation('core', 95, 15, { seconds: cost.short, always: true, partOf: '570 core seeds' }),
  simulation('cluster', 5, 1, { seconds: cost.short, always: true, partOf: '30 cluster seeds' }),
  simulation('core', 570, 90, { seconds: cost.long }),
  simulation('cluster', 30, 5, { seconds: cost.long }),

  // The quick tests run every scenario, so this step tests only the program.
  { name: 'one scenario', npm: 'run scenario -- 18', seconds: cost.tiny, ...background, paths: ['test/faults/scenarios/'] },
  { name: 'more approval histories', npm: 'run model -- --from 101 --histories 100', seconds: cost.tiny, ...background,
    paths: ['test/faults/approval-model/main.ts'], partOf: 'new approval histories' },
  { name: 'new approval histories', npm: 'run model -- --from commit --histories 3000', seconds: cost.long, ...background },
  { name: 'state search', seconds: cost.tiny, ...background,
    npm: 'run search -- --exhaust --beginning rest,figure-3.7,vote-on-its-way --terms 1 --entries 1 --crashes 1 --messages 1',
    paths: ['src/raft/', 'test/faults/formal/'] },
  { name: 'crash points', npm: 'run crash-points', seconds: cost.medium, ...background,
    paths: ['src/storage/', 'test/storage/crash-'] },
  { name: 'corruption sweep', npm: 'run corruption-sweep', seconds: cost.tiny, ...background,
    paths: ['src/storage/', 'test/storage/corruption'] },
  // These two give their own processes time limits, so they cannot wait in the background.
  { name: 'formal model', npm: 'run formal -- --traces 200 --steps 40', seconds: cost.medium, cores: 1,
    paths: ['src/raft/', 'test/faults/formal/'] },
  { name: 'mutants of the approval rules', npm: 'run mutants:approval', seconds: cost.long, cores: 1,
    paths: [...rules, ...under('test/faults', 'mutants/ approval-model/')] },
  { name: 'mutants', npm: 'run mutants -- --ten --seeds 0 --jobs 1', seconds: cost.short, cores: 1,
    paths: [...raft, 'test/faults/mutants/', 'test/faults/scenarios/'] },
]
