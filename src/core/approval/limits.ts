/**
 * All limits on signed content. Where a cluster chooses a limit in its genesis, the value here bounds that choice.
 * See docs/reference/limits.md#signed-messages-and-documents. Exceeded: `BODY_INVALID`.
 */
export const limits = {
  /** One signed body. In base64 it fits a log leaf of at most 65,535 bytes (C2SP tlog-tiles). Exceeded: `TOO_LARGE`. */
  bodyBytesMax: 40 * 1024,
  /** One command with its detached parts, which the signed body names only by digest. Exceeded: `TOO_LARGE`. */
  commandBytesMax: 1024 * 1024,
  /** The genesis file. Exceeded: `GENESIS_INVALID`. */
  genesisBytesMax: 1024 * 1024,
  /** Operations in one revision. */
  opsMax: 256,
  /** Operations in a large revision, which writes nothing under `/sys/`. */
  largeOpsMax: 2500,
  /** The signed body of a large revision. Exceeded: `TOO_LARGE`. */
  largeBodyBytesMax: 768 * 1024,
  /** A body above 40 KiB with its detached parts. A proof from another cluster repeats the body. Exceeded: `TOO_LARGE`. */
  largeCommandBytesMax: 2 * 1024 * 1024,
  /** Detached values of a large revision and its rollback plan. One leaf lists them all. */
  largePartsMax: 512,
  /** Signed bodies above 40 KiB among one person's open changes. Decoded, they can take 20 times as much. Exceeded: `QUOTA_EXCEEDED`. */
  largeOpenBytesMax: 12 * 1024 * 1024,
  /** Paths in `asserts`. */
  assertsMax: 256,
  /** Changes in `dependsOn`. */
  dependsOnMax: 64,
  /** Later changes that may have depended on a change before its rollback always needs approvals. Exceeded: `DEPENDED_ON`. */
  dependentsCheckedMax: 64,
  /** Names in `rollback.triggers`. */
  triggersMax: 32,
  /** Title of a change, UTF-8. */
  titleBytesMax: 200,
  /** A comment, or the reason of a decision, withdrawal, rollback or pause. Exceeded: `TOO_LARGE`. */
  commentBytesMax: 4096,
  /** Comments by one person on one change. Exceeded: `QUOTA_EXCEEDED`. */
  commentsPerPersonMax: 64,
  /** The detached parts of those comments together. Exceeded: `QUOTA_EXCEEDED`. */
  commentBytesPerPersonMax: 64 * 1024,
  /** A ticket's URL, and a prefix of one. */
  ticketBytesMax: 500,
  /** Messages of one kind, such as approvals, by one person about one revision. Exceeded: `QUOTA_EXCEEDED`. */
  decisionsPerRevisionMax: 16,
  /** Comments, and earlier values and reports, in the answer about one change. Exceeded: the oldest are left out. */
  changeHistoryBytesMax: 3 * 1024 * 1024,
  /** The name of the external key that opens a sealed value. */
  keyReferenceBytesMax: 200,
  /** Services that can open one sealed value. */
  sealedServicesMax: 128,
  /** `deploy.repository`. */
  deployRepositoryBytesMax: 200,
  /** A deployment's `from` and `to`. A SHA-256 in hex fits. */
  deployRevisionBytesMax: 64,
  /** Stages of a change. */
  stagesMax: 8,
  /** `share` of a stage, in percent. Unlisted. */
  stageShareMax: 100,
  /** Labels of a stage. */
  stageLabelsMax: 8,
  /** Name or value of such a label. */
  stageLabelBytesMax: 64,
  /** Replicas that a rollout selects by name, beyond its share. Exceeded: no more are selected by name. */
  selectedUnitsMax: 64,
  /** The replica names that one selection adds to a rollout. Exceeded: the next selection adds the others. Unlisted. */
  unitsAddedMax: 16,
  /** Selections in one stage that the tallies of one node complete. Exceeded: `QUOTA_EXCEEDED`. Unlisted. */
  selectionsPerStageMax: 4,
  /**
   * `select` tallies of one node about a stage, in one `agreementWindow`. Exceeded: `QUOTA_EXCEEDED` until it ends.
   * Unlisted.
   */
  selectsPerWindowMax: 8,
  /**
   * `stood` tallies of one node about a change, in one `agreementWindow`. Exceeded: `QUOTA_EXCEEDED` until it ends.
   * Unlisted.
   */
  recordsPerWindowMax: 16,
  /** `model`, `promptDigest` and `tool` of `provenance`, each. */
  provenanceBytesMax: 200,
  /** Accounts in `requestedBy`. */
  requestersMax: 4,
  /** How far ahead of log time `notAfter` may be. */
  notAfterAheadMs: 30 * 24 * 60 * 60 * 1000,
  /** Text of the result of a check. */
  checkTextBytesMax: 2048,
  /** Link of the result of a check. */
  checkLinkBytesMax: 500,
  /** Paths in the `reads` of that result. */
  checkReadsMax: 32,
  /**
   * Results of one service for one check and revision. Exceeded: `QUOTA_EXCEEDED`, except for a fail after a pass, and
   * after a result that is outdated or whose key is revoked.
   */
  checkAttemptsMax: 100,
  /** Programs for which one key signs a trial of one revision. Exceeded: `QUOTA_EXCEEDED`. */
  trialProgramsMax: 8,
  /** Activations between the `basedOn` of a result with `reads` and its arrival. Exceeded: the result is outdated. */
  // Every node searches them for writes.
  checkActivationsBehindMax: 1000,

  /** Characters of an id. */
  idLengthMax: 63,
  /** A path. Exceeded: `BODY_INVALID`; in a read, `INPUT_INVALID`. */
  pathBytesMax: 512,
  /** Segments of a path. Exceeded: the same. */
  pathSegmentsMax: 32,
  /** One segment. Exceeded: the same. */
  pathSegmentBytesMax: 128,
  /** `**` in one glob. */
  globDeepMax: 2,
  /** Digits before one unit of a duration. 99,999 days are more than a lifetime. Unlisted. */
  durationDigitsMax: 5,

  /** Rules of a policy. */
  rulesPerPolicyMax: 64,
  /** Rules, groups and policies of a cluster. Exceeded: `TOO_LARGE`. */
  rulesInClusterMax: 1000,
  /** Rules that apply to one change. Exceeded: `TOO_LARGE`. */
  rulesPerChangeMax: 32,
  /** Globs of all rules together. Exceeded: `TOO_LARGE`. */
  // With 256 paths per change and 1,000 rules, this bounds the work of one log entry.
  globsInClusterMax: 4000,
  /** Globs of all rules with `distinct: global`. Exceeded: `TOO_LARGE`. */
  // They are checked together with all overlapping rules.
  globalGlobsMax: 64,
  /** Globs of all rules with `keys: device-bound`. They are checked likewise. Exceeded: `TOO_LARGE`. */
  deviceBoundGlobsMax: 64,
  /** Globs of all rules that can apply under `/sys/`. Each literal name in them is checked. Exceeded: `TOO_LARGE`. */
  sysGlobsMax: 128,
  /** Required approvals of a rule, at its highest tier. Exceeded: `TOO_LARGE`. */
  approvalsPerRuleMax: 64,
  /** Required approvals that are matched together because of `distinct: global`. Exceeded: `TOO_LARGE`. Unlisted. */
  approvalsTogetherMax: 2048,
  /** Globs of a rule. */
  globsPerRuleMax: 32,
  /** Checks of a rule. */
  checksPerRuleMax: 8,
  /** Prefixes in `ticket` of a rule. */
  ticketPrefixesMax: 8,
  /** Channels in `notify` of a rule. */
  channelsPerRuleMax: 8,
  /** Services that may sign one check. */
  servicesPerCheckMax: 4,
  /** Lines in one `need`, `veto` or `by`. */
  linesMax: 8,
  /** `count` of a line. */
  lineCountMax: 16,
  /** Names in one list of a rule. */
  namesMax: 32,
  /** Windows of a rule. */
  windowsMax: 16,
  /** `note` of a rule, in characters. */
  noteCharactersMax: 1000,
  /** Members of a group. */
  groupMembersMax: 1000,
  /** `purpose` of a group. */
  groupPurposeBytesMax: 200,
  /** `displayName` of a person. */
  displayNameBytesMax: 100,
  /** An account, such as `github:bob`. */
  accountBytesMax: 128,
  /** `accounts` of a person. */
  accountsMax: 16,
  /** The issuer, the client id, a group or a claim in `login` of a read restriction. */
  loginNameBytesMax: 200,
  /** Globs in an AI agent's `scope`. */
  scopeGlobsMax: 64,
  /** `perDay` of an AI agent's quota. Unlisted. */
  quotaPerDayMax: 100_000,
  /** Standing approvals in a cluster, including expired ones. Exceeded: `TOO_LARGE`. */
  standingApprovalsMax: 256,
  /** Paths in all alternatives or forms of a standing approval. */
  standingPathsMax: 64,
  /** Values or percentages that a standing approval lists for one path. */
  listedValuesMax: 32,
  /** The name of the variant in the steps of a flag. Unlisted. */
  variantBytesMax: 128,
  /** Pre-approved changes of a flag in a row, none of which is a step. Exceeded: a step gets `NOT_COVERED` until an ordinary change writes the flag. */
  choicesUnderStepMax: 200,
  /** The prefix of a form. Unlisted. */
  formPrefixBytesMax: 400,
  /** `perDay` of a standing approval. */
  usesPerDayMax: 1000,
  /** How long a standing approval or a temporary change lasts. */
  lastsMsMax: 90 * 86_400_000,
  /** Temporary changes and extensions on top of each other at one path. Exceeded: `QUOTA_EXCEEDED`. */
  temporaryDepthMax: 80,
  /** Temporary switches on top of each other at one path, and those of one person that have yet to end. Exceeded: `QUOTA_EXCEEDED`. */
  temporaryChoicesMax: 64,
  /** Globs in `reads` or in `oneWay` of a service. */
  serviceGlobsMax: 64,
  /** `oneWay` globs of all services. Exceeded: `TOO_LARGE`. */
  // Each activation tests up to 256 paths against them.
  oneWayGlobsInClusterMax: 1000,
  /** `calls` of a service. */
  serviceCallsMax: 64,
  /**
   * Any number in a service document. A day in milliseconds fits, and a million requests per second in thousandths.
   * Unlisted.
   */
  serviceAmountMax: 1_000_000_000,
  /** Globs of all schemas together. This bounds the matching for a change of 256 paths. Exceeded: `TOO_LARGE`. */
  schemaGlobsInClusterMax: 1000,
  /** Nesting of schemas that apply to one value, including references. Below level 12, of all schemas. */
  schemaDepthMax: 64,
  /** Nesting of a recursive schema while it checks a value. Exceeded: `TOO_LARGE`. */
  // No node may overflow its stack where another does not.
  schemaRecursionMax: 256,
  /** Characters of an `$id` in a schema, resolved against those around it. */
  schemaAddressLengthMax: 500,
  /** Parts of a pattern in a schema, with its repeated groups written out. They are the states of its automaton. */
  patternStatesMax: 10_000,
  /** Nesting of groups in a pattern. */
  patternDepthMax: 32,
  /** Names in a `required` of a schema. */
  schemaNamesMax: 1000,
  /** `x-replaced-by` of a schema. */
  schemaReplacedByBytesMax: 200,
  /** Steps of schema validation for one entry. They take about 50 ms, see {@link Work}. Exceeded: `TOO_LARGE`. */
  schemaStepsMax: 200_000,
  /** Steps of schema validation for all imported files of one change. Exceeded: `TOO_LARGE`. */
  fileStepsMax: 1_000_000,
  /** `unit` of a metric. */
  signalUnitBytesMax: 20,
  /** `sources` of a metric. */
  signalSourcesMax: 8,
  /** `query` of a source. */
  signalQueryBytesMax: 500,
  /** `units.by` of a source. */
  signalLabelBytesMax: 64,
  /** `unit` of a posted sample. */
  unitBytesMax: 200,
  /** Shortest `interval` of a metric. Exporters are not scraped faster. */
  signalIntervalMsMin: 1000,
  /** Longest `interval` of a metric. Beyond it, a bake time gets too few samples. */
  signalIntervalMsMax: 60 * 60 * 1000,
  /** Absolute value of `milli` in a threshold. A terabyte fits. Unlisted. */
  signalMilliMax: 1_000_000_000_000_000,
  /** `samples` of a threshold. */
  signalSamplesMax: 100,
  /** Samples in one posted message. */
  postedSamplesMax: 256,
  /** One signed report of replicas. A node decodes it in one time slice. Exceeded: `TOO_LARGE`. */
  reportBytesMax: 64 * 1024,
  /** `units` of a report. */
  reportUnitsMax: 500,
  /** Shortest `everyMs` of a report. */
  reportEveryMsMin: 100,
  /** Longest `everyMs` of a report. */
  reportEveryMsMax: 10 * 60 * 1000,
  /** Prefixes and paths in `reads` of a reported replica. */
  reportReadsMax: 32,
  /** `why` of a replica's problem. */
  reportWhyBytesMax: 500,
  /** `artifact` of a reported replica. Our programs send its end. */
  reportArtifactBytesMax: 256,
  /** Each list of revisions in a reported replica. Our programs send the newest. Unlisted. */
  reportRevisionsMax: 32,
  /** `readMode` of a reported replica, as JSON. A file agent leaves out the inputs that do not fit. */
  readModeBytesMax: 4096,
  /** Labels of a reader or a reported replica. Exceeded: `BODY_INVALID`; over HTTP, `INPUT_INVALID`. */
  readerLabelsMax: 32,
  /** Characters of its `unit`, `run`, and each label's name and value. Exceeded: the same. */
  readerTextMax: 128,
  /** The name, labels, paths and `run` of one reported replica together. So it always fits into a batch. */
  reportedUnitBytesMax: 4096,
  /** Shortest `after` of an autopilot. A voter that was silent for less time may just be restarting. */
  autopilotAfterMsMin: 60 * 1000,
  /** `reason` of an isolated node. Unlisted. */
  isolationReasonBytesMax: 500,
  /** `people` of another cluster. */
  federatedPeopleMax: 64,
  /** `carry` of another cluster. */
  federatedPrefixesMax: 32,
  /** Paths that a change from another cluster names as left out. Unlisted. */
  originLeftOutMax: 16,
  /** Authors of a change from another cluster who are barred from approving it. Unlisted. */
  originAuthorsMax: 64,
  /** `origins` of a rule. */
  ruleOriginsMax: 8,
  /** Globs of a freeze. */
  freezeGlobsMax: 32,
  /** `reason` of a freeze. */
  freezeReasonBytesMax: 500,
  /** `/sys/cluster/featureLevel`. Far above any future level, and far below integer overflow. Unlisted. */
  featureLevelNumberMax: 1_000_000,

  /** Nodes in genesis. Exceeded: `GENESIS_INVALID`. */
  nodesMax: 64,
  /** `reason` of a restore. */
  recoveryReasonBytesMax: 1000,
  /** `owner` of a node. */
  nodeOwnerBytesMax: 100,
  /** `address` of a node. A DNS name has at most 253 characters. Unlisted. */
  addressBytesMax: 255,
  /** Voters of a cluster. Exceeded: `VOTERS_UNSAFE`. */
  // A larger quorum makes each commit slower and the cluster no safer in practice.
  votersMax: 9,
  /** People, and keys, in genesis. Exceeded: `GENESIS_INVALID`. */
  peopleInGenesisMax: 1000,
  /** The minimum number of approvals (`floor`). Exceeded: `GENESIS_INVALID`. */
  minimumApprovalsMax: 16,
  /** `limits.openChanges` of a genesis. Exceeded: `GENESIS_INVALID`. */
  openChangesMax: 10_000,
  /** `limits.openChangesPerPerson` of a genesis; `open` of an AI agent's quota. */
  openChangesPerPersonMax: 1000,
  /** `limits.revisionsPerChange` of a genesis. Exceeded: `GENESIS_INVALID`. */
  revisionsPerChangeMax: 64,

  // Users do not meet the rest.
  /** Messages remembered after their `notAfter`, so that they cannot be replayed if log time is set back. */
  keptMessagesMax: 10_000,
} as const

/** The defaults of a new genesis. See docs/reference/limits.md#quotas-of-a-cluster. Exceeded: `QUOTA_EXCEEDED`. */
export const defaultChangeLimits = {
  /** Open changes of the cluster. */
  openChanges: 1000,
  /** Open changes of one author. */
  openChangesPerPerson: 100,
  /** Revisions of a change. */
  revisionsPerChange: 16,
} as const
