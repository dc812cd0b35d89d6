/** Internal names that the last release's harnesses use, each with its name in this build. */
export const renamedExports: ReadonlyMap<string, string> = new Map([
  ['Caller', 'StreamCaller'],
  ['ClusterNode', 'ServingNode'],
  ['Environments', 'ProgramEnvironments'],
  ['Memory', 'AgentMemory'],
  ['Plain', 'PlainValue'],
  ['Progress', 'DeploymentProgress'],
  ['UnitResponder', 'ReplicaResponder'],
  ['View', 'EdgeView'],
  ['badSignalsOf', 'badMetricsOf'],
  ['noUnits', 'noReplicas'],
  ['noticeSources', 'notificationSources'],
  ['noticesIn', 'notificationsIn'],
  ['openUnit', 'openReplica'],
  ['watchSignal', 'watchMetric'],
])

/** The harnesses also give these to the parts of a node, as options of the same name. */
export const renamedOptions: readonly string[] = []

/** The beginnings of the last release's paths under src/, each with its place in this build. The first match counts. */
export const movedPaths: readonly (readonly [old: string, now: string])[] = []

/**
 * Harnesses that stand in for the product's own client and node, and must know the calls that it has gained. The last
 * release's tests get those of this build, as its users get the client and the node of this build.
 */
export const standIns: readonly string[] = ['test/cli/lone-machine.js']

/**
 * Words for people that the last release's tests wait for or take apart, each with the words of this build. Without
 * these, such a test would end early, and its exit codes and fields would not be compared.
 */
export const rewordings: readonly (readonly [old: string, now: string])[] = [
  ['because of failed replicas', 'because of harmed replicas'],
]

/** Code of the last release's tests with which they would wait for ever or could not begin, each with its replacement. No assertion is edited. */
export const repairs: typeof rewordings = [
  // These take the changelog's steps: evidence asks for its proof, and stages wait only for a known service.
  ['url, "--evidence", folder,', 'url, "--with-proof", "--evidence", folder,'],
  ['--evidence=open', '--with-proof --evidence=open'],
  ['export --evidence=q1', 'export --with-proof --evidence=q1'],
  ['--evidence=usual', '--with-proof --evidence=usual'],
  ['"--evidence=q1",', '"--with-proof", "--evidence=q1",'],
  [
    'lacks reports": {\n    async arrange({ set }) {',
    'lacks reports": {\n    async arrange({ name, a, set }) { await put(`/sys/services/${name}`, { name, reads: [a], calls: [] });',
  ],
  // These two play a node older than 0.6, which is no longer served. One of 0.6 honours `within`, and sends `caughtUp`.
  ['prefix: request.prefix,', 'prefix: request.within?.length ? request.within : request.prefix,'],
  ['{ kind: "progress", revision }', '{ kind: "progress", revision, caughtUp: true }'],
  // `{{ if }}` is now false for these texts, so the file would be empty from the start, and never become so.
  ['hearing(standing("off"))', 'hearing(standing("on"))'],
  ['[batchOf("no"), batchOf(false)]', '[batchOf("yes"), batchOf(false)]'],
  // A verdict comes up to half a second after the failure. This build must show it.
  [
    'await reported(id, "the health check failed with exit code 1");',
    `await reported(id, "the health check failed with exit code 1"); await reported(id, '"verdict"');`,
  ],
  // This internal function has gained a dry run.
  [
    'dropClusterNode(path.join(workingDirectory, "d"),',
    'dropClusterNode({ directory: path.join(workingDirectory, "d"), isDryRun: false },',
  ],
  // After a refused `init`, the example would found a cluster of its own, and never print what the test waits for.
  [
    '`--node=node-1=${host}`, ...options);',
    '`--node=node-1=${host}`, ...options); if (!existsSync(path.join(cwd, ".countersign"))) throw new Error("init has failed");',
  ],
  // The gate now reads the target's other changes before its own.
  [
    'await (done ??= happens(changeId));',
    'if (read.value.paths.includes(pathOf(build))) await (done ??= happens(changeId));',
  ],
]

/**
 * Fields of `--json` that one test file sees only by chance, with all that they hold. Its changes are approved within
 * milliseconds, so they race with the node's tick, its risk report and its verdict.
 */
export const seenByChance: Readonly<Record<string, readonly string[]>> = {
  'test/system/process/exec.test.ts': [
    'show .result.change.openDeadline',
    'show .result.risk.report.basis.unevaluated',
    'show .result.adoption.nextSteps',
    'show .result.adoption.verdict',
  ],
}

/** Commands that the last release lacks. Its tests that go through all commands run these too. */
export const addedCommands: readonly string[] = ['federation follow']

/** The beginnings of questions that the last release did not ask, each with the answer that keeps its behaviour. */
export const addedQuestions: readonly (readonly [question: string, answer: string])[] = [
  ['Send each change to a tenth', 'n'],
]

/** Options that are gone, with which tests set their scene. The release runs such a command, and this build all that follow. */
export const leftToRelease: readonly string[] = ['--feature-level']
