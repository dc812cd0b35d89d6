/** Internal names that the last release's harnesses use, each with its name in this build. */
export const renamedExports: ReadonlyMap<string, string> = new Map()

/** The harnesses also give these to the parts of a node, as options of the same name. */
export const renamedOptions: readonly string[] = []

/** The beginnings of the last release's paths under src/, each with its place in this build. The first match counts. */
export const movedPaths: readonly (readonly [old: string, now: string])[] = [
  ['library/openfeature/evaluate-flag.', 'domain/flags/evaluate.'],
  ['incidents/units/', 'domain/rollouts/'],
  ['provisioning/restore/', 'tasks/backups/'],
  ['auditing/evidence-folder.', 'tasks/evidence/evidence-folder.'],
  ['auditing/evidence/', 'tasks/evidence/'],
  ['node/units/', 'server/node/replicas/'],
  ['client/sealing.', 'client/api/secrets/sealing.'],
  ['client/sealed-mark.', 'client/api/secrets/sealed-mark.'],
  ['client/secret-opener.', 'client/api/secrets/secret-opener.'],
  ['client/secret-recipients.', 'client/api/secrets/secret-recipients.'],
  ['server/start/', 'server/start/'],
  ['server/index.', 'server/start/index.'],
  ['server/compose.', 'server/start/compose.'],
  ['server/log-output.', 'server/start/log-output.'],
  ['server/process-signals.', 'server/start/process-signals.'],
  ['server/stop-order.', 'server/start/stop-order.'],
  ['workflows/exposure/', 'tasks/secret-exposure/'],
  ['workflows/lifecycle/', 'tasks/service-lifecycle/'],
  ['workflows/', 'tasks/'],
  ['raft/', 'core/raft/'],
  ['signing/', 'core/signing/'],
  ['approval/', 'core/approval/'],
  ['audit/', 'core/audit/'],
  ['state-machine/', 'core/state-machine/'],
  ['queries/', 'domain/queries/'],
  ['risk/', 'domain/risk/'],
  ['incidents/', 'domain/incidents/'],
  ['deployments/', 'domain/deployments/'],
  ['kubernetes/', 'domain/kubernetes/'],
  ['formats/', 'domain/formats/'],
  ['describe/', 'domain/wording/documents/'],
  ['review/', 'domain/wording/review/'],
  ['client/', 'client/api/'],
  ['changes/sealing/', 'client/changes/recipients/'],
  ['changes/', 'client/changes/'],
  ['library/', 'client/library/'],
  ['unit/', 'client/replica/'],
  ['server/', 'server/api/'],
  ['node/', 'server/node/'],
  ['storage/', 'server/storage/'],
  ['sync/', 'tasks/file-sync/'],
  ['gate/', 'tasks/pipeline-gate/'],
  ['auditing/', 'tasks/verify-log/'],
  ['provisioning/', 'tasks/provisioning/'],
]

/**
 * Words for people that the last release's tests wait for or take apart, each with the words of this build. Without
 * these, such a test would end early, and its exit codes and fields would not be compared.
 */
export const rewordings: readonly (readonly [old: string, now: string])[] = [
  ['  fingerprint <digest>', '  digest      <digest>'],
  ['  short code  <code>', '  fingerprint <code>'],
  ['  short code  ${shortCode(', '  fingerprint ${shortCode('],
  ['short code', 'fingerprint'],
  ['/code of the cluster', '/fingerprint of the cluster'],
  ['of the units for', 'of the replicas for'],
  ['not all units', 'not all replicas'],
  ['failing units and 1 silent unit', 'failing replicas and 1 silent replica'],
  ['Some units refuse', 'Some replicas refuse'],
  ['/^No unit', '/^No replica'],
  ['20 units {2}', '20 replicas {2}'],
  ['UNITS WITH', 'REPLICAS WITH'],
  ['SIGNAL  BAD WHEN', 'METRIC  BAD WHEN'],
  ['critical signal without', 'critical metric without'],
  ['no signal errors', 'no metric errors'],
  ['/stood/', '/has been in force/'],
  ['/ lapsed .*', '/ rolled back, not ratified .*'],
]

/** Code of the last release's tests with which they would wait for ever or could not begin, each with its replacement. No assertion is edited. */
export const repairs: typeof rewordings = [
  // This fake node writes a revision with each listing, and an agent now also lists what is staged.
  [
    'list: () => {\n    revision += 1;',
    'list: (_, how) => {\n    if (how?.reader !== "tree") revision += 1;',
  ],
  // A first start no longer waits. differences.ts has the assertion that says it does.
  ['printed("still in their stages")', 'printed("run 1")'],
  // A long list of services is now in the secret itself.
  ['readSealedFor(content.keyReference)', 'readSealedFor(content)'],
  // There is now room for this service, so the command would wait for it.
  ['--reads /prod/late/ --reads /prod/many/', '--reads /prod/late/ --reads /prod/many/ --no-wait'],
  // These tests begin by storing a secret in plain text, which now takes a mark or an exemption.
  [
    'activate(`propose --set /lab/password=${secret}`)',
    'activate(`propose --set /lab/password=${secret} --not-secret /lab/password`)',
  ],
  [
    'need: operators(2)\n};\nawait carry(',
    'need: operators(2), notSecret: ["/lab/*/password"]\n};\nawait carry(',
  ],
  [
    'paths: ["/dev/**"], propose: { groups: ["operators"] }',
    'paths: ["/dev/**"], notSecret: ["/dev/shop/db_password"], propose: { groups: ["operators"] }',
  ],
  [
    'const staging = {\n    id: "staging",',
    'const staging = {\n    id: "staging", notSecret: ["/staging/shop/password", "/staging/shop/token"],',
  ],
  [
    'AUTH=ann:hunter2");\nconst seal',
    'AUTH=ann:hunter2 --not-secret /prod/shop/AUTH"); await carry("propose --title Unmarked --set /prod/shop/AUTH=ann:hunter2 --set /prod/other=1");\nconst seal',
  ],
]

/** Commands that the last release lacks. Its tests that go through all commands run these too. */
export const addedCommands: readonly string[] = ['redact']

/** The beginnings of questions that the last release did not ask, each with the answer that keeps its behaviour. */
export const addedQuestions: readonly (readonly [question: string, answer: string])[] = [
  ['Make it private', 'n'],
]
