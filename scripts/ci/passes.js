/**
 * The passes of `.ci/run`. One that `isLong` runs only by its name, or with `--all`.
 *
 * Each step is a command that a developer can also run. Among steps that need equal room, the earlier starts first.
 * - `npm`: the arguments of npm, divided by spaces. A step without an npm script has a whole `command` instead.
 * - `cores`, `isBackground`, `seconds`: how it shares the machine (../test/scheduler.js).
 * - `tools`: what must be installed first (tools.js).
 */

/** `npm test` shares out the cores among its own processes. */
const wholeMachine = { cores: Infinity }
/** These steps need a stable leader. On two cores only background steps and those that mostly wait fit beside them. */
const stableLeader = { cores: 1.5 }
const background = { cores: 1, isBackground: true }

const pageTools = ['chromium', 'nginx', 'bubblewrap']
const testTools = ['ssh', 'prometheus', 'tofu', 'bubblewrap', 'nginx', 'haproxy']

/** The slow tests take so long that an interrupted run should not have to repeat them all. */
const shards = [1, 2, 3, 4].map((number, _, all) => `${number}/${all.length}`)

function slowTests(shard) {
  const tools = [...testTools, 'yaml', 'java', 'strace', 'systemd', 'portable', 'python', 'go']
  const npm = `test -- --slow --shard ${shard}`
  return { name: `slow tests ${shard}`, npm, ...wholeMachine, tools }
}

function nemesis(name, room = { cores: 1 }) {
  const npm = `run chaos -- --seconds 10 --seed 1 --nemesis ${name}`
  return { name: `chaos ${name}`, npm, ...room }
}

/** Each seed is a run of 60 virtual seconds. */
function simulation(level, seeds, twice) {
  const npm = `run simulate -- --level ${level} --seeds ${seeds} --twice ${twice} --threads 1 --set {"faultyMs":58000}`
  return { name: `${seeds} ${level} seeds`, npm, ...background }
}

// prettier-ignore
export const passes = {
  check: { steps: [
    // The linter is one long process. In the background it would get little time, and end long after all others.
    { name: 'check', npm: 'run check', ...wholeMachine },
    { name: 'docs', npm: 'run docs', ...background },
    { name: 'alert rules', command: 'promtool check rules cluster/monitoring/alerts.yml', ...background, tools: ['prometheus'] },
    { name: 'alerts', command: 'promtool test rules cluster/monitoring/alerts.test.yml', ...background, tools: ['prometheus'] },
  ] },

  unit: { steps: [
    { name: 'quick tests', npm: 'test', ...wholeMachine },
  ] },

  integration: { steps: [
    { name: 'integration tests', npm: 'test -- --integration', ...wholeMachine, tools: testTools },
    { name: 'page', npm: 'run test:page', ...wholeMachine, tools: pageTools },
    { name: 'Python client', npm: 'test -- test/system/python', cores: 0.5, tools: ['python', 'protoc', 'ssh'] },
    { name: 'Helm charts', npm: 'test -- test/system/chart/', cores: 1, tools: ['helm'] },
    { name: 'Go client', npm: 'test -- test/system/go/', cores: 1, tools: ['go', 'protoc'] },
    { name: 'demo', npm: 'run demo', ...stableLeader },
    ...['kill', 'power-cut', 'partition'].map((name) => nemesis(name)),
  ] },

  models: { steps: [
    // The mutants give their own processes time limits, so they cannot wait in the background.
    { name: 'mutants of the approval rules', npm: 'run mutants:approval', cores: 1, seconds: 600 },
    { name: 'mutants of Raft', npm: 'run mutants -- --ten --seeds 0 --jobs 1', cores: 1 },
    { name: 'approval model', npm: 'test -- test/faults/approval-model/', ...background },
    // Most seeds simulate only the Raft core, which is faster.
    simulation('core', 95, 15),
    simulation('cluster', 5, 1),
    // The tests run every scenario, so this step tests only the program.
    { name: 'one scenario', npm: 'run scenario -- 18', ...background },
    { name: 'state search', ...background,
      npm: 'run search -- --exhaust --beginning rest,figure-3.7,vote-on-its-way --terms 1 --entries 1 --crashes 1 --messages 1' },
  ] },

  slow: { isLong: true, steps: [
    ...shards.map(slowTests),
    { name: 'whole page', npm: 'run test:page -- --all', ...wholeMachine, tools: pageTools },
  ] },

  e2e: { isLong: true, steps: [
    { name: 'package', npm: 'test -- test/system/install', cores: 1, usesRegistry: true, tools: ['scanners', 'workflows'] },
    { name: 'Kubernetes', npm: 'test -- test/system/kubernetes', cores: 0.5, tools: ['kubernetes'] },
    { name: 'Gitea', npm: 'test -- test/system/gitea', cores: 1, tools: ['gitea', 'chromium'] },
    { name: 'day demo', npm: 'run day-demo', ...stableLeader },
    { name: 'incident demo', npm: 'run incident-demo', cores: 1, tools: ['prometheus'] },
    { name: 'deploy demo', npm: 'run deploy-demo', ...stableLeader, tools: ['kubernetes', 'ssh', 'prometheus'] },
    { name: 'regions demo', npm: 'run regions-demo', ...stableLeader },
    { name: 'outages', ...stableLeader,
      npm: 'run outages -- --only blank-field,health-check,removed-minimum,crash-loop --harmless 2 --staged-only --heartbeat-ms 6000' },
    { name: 'outage of haproxy', npm: 'run outages -- --only wrong-port', ...stableLeader, tools: ['haproxy'] },
    { name: 'trials of real programs', ...stableLeader, tools: ['bubblewrap', 'nginx', 'haproxy'],
      npm: 'run trials -- --only nginx-try-files-without-fallback,haproxy-brace-without-space --files full' },
  ] },

  kubelet: { isLong: true, steps: [
    { name: 'the chart on a kubelet', command: 'node scripts/run.js dist/cluster/testing/kubelet/main.js', ...wholeMachine,
      tools: ['kubernetes', 'debootstrap', 'containerd', 'portable', 'bubblewrap'] },
  ] },

  compatibility: { isLong: true, steps: [
    { name: 'tests of the last release', npm: 'run test:released', ...wholeMachine, tools: testTools },
    { name: 'readers of the last release', npm: 'test -- test/system/compatibility', ...stableLeader, tools: ['python', 'go'] },
  ] },

  robustness: { isLong: true, steps: [
    { name: 'chaos life', npm: 'run chaos:life', ...wholeMachine, tools: ['python', 'go'] },
    nemesis('heavy-readers', wholeMachine),
    { name: 'attacks', npm: 'run attack', ...stableLeader },
    nemesis('mixed-version', stableLeader),
    { name: 'chaos delivery', npm: 'run chaos:delivery -- --seed 1 --rounds 1 --nodes 1', cores: 1 },
    { name: 'formal model', npm: 'run formal -- --traces 200 --steps 40', cores: 1 },
    ...['membership', 'autopilot', 'kill-all', 'pause', 'rolling-restart', 'one-way', 'bridge', 'slow-link', 'byte-flip', 'disk-full',
      'log-disk-full', 'clock-jump', 'expired-certificate'].map((name) => nemesis(name)),
    { name: 'new approval histories', npm: 'run model -- --from commit --histories 3000', ...background },
    simulation('core', 570, 90),
    simulation('cluster', 30, 5),
    { name: 'crash points', command: 'node scripts/run.js dist/test/server/storage/crash-points-main.js', ...background },
    { name: 'corruption sweep', command: 'node scripts/run.js dist/test/server/storage/corruption-sweep-main.js', ...background },
  ] },
}
