/**
 * docs/limits.md. The numbers come from the program. This file says what each limit applies to and
 * what happens when it is exceeded. A limit without a row, or a row without a limit, is an error.
 */

const invalid = '`BODY_INVALID`'
const tooLarge = '`TOO_LARGE`'
const badGenesis = '`GENESIS_INVALID`'
const waits = 'the sender waits'
const closed = 'the connection is closed'

/**
 * `rows` maps a limit's name to [what it applies to, what happens when it is exceeded]. `same` lists limits that repeat
 * one from src/approval/limits.ts, because their folder may not import it. They must be equal, and are shown once.
 * A row with `-` is an interval that nothing can exceed, so the page leaves it out.
 */
const sections = [
  {
    title: 'Signed messages and documents',
    source: 'src/approval/limits.ts',
    intro: 'Every node checks these for every entry. They are part of the replicated behaviour.',
    values: ({ approval }) => approval.limits,
    rows: {
      bodyBytesMax: ['one signed body', tooLarge],
      commandBytesMax: ['one command: body and detached parts together', tooLarge],
      genesisBytesMax: ['the genesis file', badGenesis],
      opsMax: ['operations in one revision', invalid],
      assertsMax: ['paths in `asserts`', invalid],
      dependsOnMax: ['changes in `dependsOn`', invalid],
      triggersMax: ['names in `rollback.triggers`', invalid],
      titleBytesMax: ['title of a change, UTF-8', invalid],
      commentBytesMax: [
        'a comment, or the reason of a decision, withdrawal, rollback or pause',
        tooLarge,
      ],
      commentsPerPersonMax: ['comments by one person on one change', '`QUOTA_EXCEEDED`'],
      commentBytesPerPersonMax: ['their detached parts together', '`QUOTA_EXCEEDED`'],
      ticketBytesMax: ['the URL of a ticket, or a prefix of one', invalid],
      decisionsPerRevisionMax: [
        'approvals by one person of one revision; likewise rejections, pauses and each other kind',
        '`QUOTA_EXCEEDED`',
      ],
      changeHistoryBytesMax: [
        'comments, and large values and reports of earlier revisions, in the answer about one change',
        'the oldest are left out of the answer',
      ],
      keyReferenceBytesMax: ['`keyReference` of a sealed value', invalid],
      deployRepositoryBytesMax: ['`deploy.repository`', invalid],
      deployRevisionBytesMax: ['`deploy.from` and `deploy.to`', invalid],
      stagesMax: ['stages of a change', invalid],
      stageShareMax: ['`share` of a stage, in percent', invalid],
      stageLabelsMax: ['labels of a stage', invalid],
      stageLabelBytesMax: ['name or value of such a label', invalid],
      selectedUnitsMax: ['units that a rollout selects by name', 'no more are selected by name'],
      unitsAddedMax: ['names that one selection adds', 'the next selection adds the others'],
      selectionsPerStageMax: ['selections in a stage that one node completes', '`QUOTA_EXCEEDED`'],
      selectsPerWindowMax: [
        '`select` tallies of one node about a stage, in one `agreementWindow`',
        '`QUOTA_EXCEEDED` until the window is over',
      ],
      requestersMax: ['accounts in `requestedBy`', invalid],
      provenanceBytesMax: ['`model`, `promptDigest` and `tool` of `provenance`, each', invalid],
      notAfterAheadMs: ['how far `notAfter` can be ahead of log time', invalid],
      checkTextBytesMax: ['text of the result of a check', invalid],
      checkLinkBytesMax: ['its link', invalid],
      checkReadsMax: ['paths in its `reads`', invalid],
      checkAttemptsMax: [
        'results of one service for one check and revision',
        '`QUOTA_EXCEEDED`, except for a fail after a pass, and after a result that is outdated or whose key is revoked',
      ],
      checkActivationsBehindMax: [
        'activations between the `basedOn` of a result with `reads` and its arrival',
        'the result is outdated',
      ],
      keptMessagesMax: [
        'refused messages and detector statements about nodes that are remembered after their `notAfter`, against replay',
        'the oldest is forgotten',
      ],
      idLengthMax: ['characters of an id', invalid],
      pathBytesMax: ['a path', '`BODY_INVALID`; in a read, `INPUT_INVALID`'],
      pathSegmentsMax: ['segments of a path', 'the same'],
      pathSegmentBytesMax: ['one segment', 'the same'],
      globDeepMax: ['`**` in one glob', invalid],
      durationDigitsMax: ['digits before one unit of a duration', invalid],
      rulesPerPolicyMax: ['rules of a policy', invalid],
      rulesInClusterMax: ['rules, groups and policies of a cluster', `${tooLarge}, ${badGenesis}`],
      rulesPerChangeMax: ['rules that apply to one change', tooLarge],
      globsInClusterMax: ['globs of all rules together', `${tooLarge}, ${badGenesis}`],
      globalGlobsMax: ['globs of all rules with `distinct: global`', `${tooLarge}, ${badGenesis}`],
      deviceBoundGlobsMax: [
        'globs of all rules with `keys: device-bound`',
        `${tooLarge}, ${badGenesis}`,
      ],
      sysGlobsMax: [
        'globs of all rules that can apply under `/sys/`',
        `${tooLarge}, ${badGenesis}`,
      ],
      seatsPerRuleMax: [
        'required approvals of a rule, at its highest tier',
        `${tooLarge}, ${badGenesis}`,
      ],
      seatsTogetherMax: [
        'required approvals that `distinct: global` checks together',
        `${tooLarge}, ${badGenesis}`,
      ],
      globsPerRuleMax: ['globs of a rule', invalid],
      checksPerRuleMax: ['checks of a rule', invalid],
      ticketPrefixesMax: ['prefixes in `ticket` of a rule', invalid],
      channelsPerRuleMax: ['channels in `notify` of a rule', invalid],
      servicesPerCheckMax: ['services that may sign one check', invalid],
      linesMax: ['lines in one `need`, `veto` or `by`', invalid],
      lineCountMax: ['`count` of a line', invalid],
      namesMax: ['names in one list of a rule', invalid],
      windowsMax: ['windows of a rule', invalid],
      noteCharactersMax: ['`note` of a rule, in characters', invalid],
      groupMembersMax: ['members of a group', invalid],
      groupPurposeBytesMax: ['`purpose` of a group', invalid],
      accountBytesMax: ['an account, such as `github:bob`', invalid],
      accountsMax: ['`accounts` of a person', invalid],
      displayNameBytesMax: ['`displayName` of a person', invalid],
      scopeGlobsMax: ["globs in an AI agent's `scope`", invalid],
      quotaPerDayMax: ["`perDay` of an AI agent's quota", invalid],
      serviceGlobsMax: ['globs in `reads` or in `oneWay` of a service', invalid],
      oneWayGlobsInClusterMax: [
        'globs in `oneWay` of all services together, from feature level 5 on',
        tooLarge,
      ],
      serviceCallsMax: ['`calls` of a service', invalid],
      serviceAmountMax: ['any number in a service document', invalid],
      schemaGlobsInClusterMax: ['globs of all schemas together', tooLarge],
      schemaDepthMax: ['nesting of schemas for one value, including references', invalid],
      schemaRecursionMax: ['nesting of a recursive schema while it checks a value', tooLarge],
      schemaAddressLengthMax: ['characters of an `$id` in a schema', invalid],
      patternStatesMax: [
        'parts of a [pattern](schemas.md#patterns), with its repeated groups written out',
        invalid,
      ],
      patternDepthMax: ['nesting of groups in a pattern', invalid],
      schemaNamesMax: ['names in a `required` of a schema', invalid],
      schemaReplacedByBytesMax: ['`x-replaced-by` of a schema', invalid],
      schemaStepsMax: ['[validation steps](schemas.md) for one entry', tooLarge],
      signalUnitBytesMax: ['`unit` of a signal', invalid],
      signalSourcesMax: ['`sources` of a signal', invalid],
      signalQueryBytesMax: ['`query` of a source', invalid],
      signalLabelBytesMax: ['`units.by` of a source', invalid],
      unitBytesMax: ['`unit` of a posted sample', invalid],
      signalIntervalMsMin: ['shortest `interval` of a signal', invalid],
      signalIntervalMsMax: ['longest `interval` of a signal', invalid],
      signalMilliMax: ['absolute value of `milli` in a threshold', invalid],
      signalSamplesMax: ['`samples` of a threshold', invalid],
      postedSamplesMax: ['samples in one posted message', invalid],
      reportBytesMax: ['one signed [report of units](unit-reports.md)', tooLarge],
      reportUnitsMax: ['`units` of a report', invalid],
      reportEveryMsMin: ['shortest `everyMs` of a report', invalid],
      reportEveryMsMax: ['longest `everyMs` of a report', invalid],
      reportReadsMax: ['`reads` of a reported unit', invalid],
      reportWhyBytesMax: ["`why` of a unit's problem", invalid],
      readerLabelsMax: ['`labels` of a reported unit', invalid],
      readerTextMax: ['characters of a reported `unit`, label or `run`', invalid],
      reportedUnitBytesMax: ['all texts of one reported unit together', invalid],
      autopilotAfterMsMin: ['shortest `after` of an autopilot', invalid],
      isolationReasonBytesMax: ['`reason` of an isolated node', invalid],
      federatedPeopleMax: ['`people` of another cluster', invalid],
      federatedPrefixesMax: ['`carry` of another cluster', invalid],
      ruleOriginsMax: ['`origins` of a rule', invalid],
      freezeGlobsMax: ['globs of a freeze', invalid],
      freezeReasonBytesMax: ['`reason` of a freeze', invalid],
      featureLevelNumberMax: ['`/sys/cluster/featureLevel`', invalid],
      nodesMax: ['nodes in genesis', badGenesis],
      recoveryReasonBytesMax: ['`reason` of a restore', invalid],
      nodeOwnerBytesMax: ['`owner` of a node', `${badGenesis}, ${invalid}`],
      addressBytesMax: ['`address` of a node', `${badGenesis}, ${invalid}`],
      votersMax: ['voters of a cluster', `\`VOTERS_UNSAFE\`, ${badGenesis}`],
      peopleInGenesisMax: ['people, and keys, in genesis', badGenesis],
      floorMax: ['the minimum number of approvals (`floor`)', badGenesis],
      openChangesMax: ['`limits.openChanges` of a genesis', badGenesis],
      openChangesPerPersonMax: [
        "`limits.openChangesPerPerson` of a genesis; `open` of an AI agent's quota",
        `${badGenesis}, ${invalid}`,
      ],
      revisionsPerChangeMax: ['`limits.revisionsPerChange` of a genesis', badGenesis],
    },
  },
  {
    title: 'Quotas of a cluster',
    source: 'src/approval/limits.ts',
    intro: 'The defaults that `countersign init` writes into `limits` of the genesis file.',
    values: ({ approval }) => approval.defaultChangeLimits,
    rows: {
      openChanges: ['open changes of the cluster', '`QUOTA_EXCEEDED`'],
      openChangesPerPerson: ['open changes of one author', '`QUOTA_EXCEEDED`'],
      revisionsPerChange: ['revisions of a change', '`QUOTA_EXCEEDED`'],
    },
  },
  {
    title: 'JSON',
    source: 'src/signing/canonical-json.ts',
    intro: 'Numbers above 2^53-1 also get `VALUE_NOT_CANONICAL`. Write them as strings.',
    values: ({ json }) => json,
    rows: {
      valueDepthMax: ['nesting of a value', '`VALUE_NOT_CANONICAL`'],
      documentDepthMax: ['nesting of a signed body', '`VALUE_NOT_CANONICAL`'],
    },
  },
  {
    title: 'Keys and signatures',
    source: 'src/signing/index.ts',
    intro: 'See [the formats](signing.md#signatures-and-keys).',
    values: ({ keys }) => keys,
    rows: {
      signatureBytes: ['a plain signature, exactly', '`BAD_SIGNATURE`'],
      assertionLengthMax: ['bytes in a signature of a passkey or security key', '`BAD_SIGNATURE`'],
      originsMax: ['origins of a passkey', invalid],
    },
  },
  {
    title: 'Proofs, notes and trust policies',
    source:
      'src/audit/limits.ts, src/signing/note.ts, src/audit/receipt/limits.ts, src/state-machine/federation/check-origin.ts',
    intro:
      'For `countersign audit` and for requests to a witness. The formats are in [Audit formats](audit-formats.md).',
    values: ({ audit, note, receipt, federation }) => ({
      ...audit,
      ...note,
      ...receipt,
      ...federation,
    }),
    rows: {
      noteBytesMax: ['a signed note', '`PROOF_MALFORMED`, HTTP 400'],
      noteSignaturesMax: ['signatures of a note', '`PROOF_MALFORMED`, HTTP 400'],
      inclusionPathMax: ['hashes of a proof file', '`PROOF_MALFORMED`'],
      consistencyPathMax: ['hashes of a request to a witness', 'HTTP 400'],
      policyBytesMax: ['a trust policy', '`TRUST_POLICY_INVALID`'],
      receiptBytesMax: ['a receipt', 'a node answers `TOO_LARGE`; `PROOF_MALFORMED`'],
      receiptDepthMax: ['nesting of a receipt', '`PROOF_MALFORMED`'],
      excerptApprovalsMax: ['approvals in a proof for another cluster', '`ORIGIN_INVALID`'],
      proofAgeMaxMs: ['age of such a proof', '`ORIGIN_STALE`'],
      leafBytesMax: ['a leaf of the audit log', 'its body is replaced by a digest'],
      entryBytesMax: ['an entry of a bundle', 'it is not written'],
      bundleBytesMax: [
        'a bundle of 256 entries',
        '`TILES_DAMAGED`; when following a log, `LOG_CONTRADICTED`',
      ],
    },
  },
  {
    title: 'Client port',
    source: 'src/server/grpc/limits.ts',
    intro: 'A rate limit has a burst size and a refill rate per second.',
    values: ({ api: { defaultLimits, ...others } }) => ({ ...defaultLimits, ...others }),
    same: { bodyBytesMax: 'bodyBytesMax', commandBytesMax: 'commandBytesMax' },
    rows: {
      connectionsMax: [
        'connections; the oldest one without a call is closed first',
        'the new connection is closed',
      ],
      firstCallMs: ['time until the first call on a connection', closed],
      unfinishedRequestsMax: ['incomplete requests', 'the oldest such connection is closed'],
      requestTimeoutMs: ['time to receive a request', closed],
      requestStreamsMax: [
        'calls with a stream of requests; as many again of `Calls.Stream`',
        '`BUSY`',
      ],
      requestStreamsPerConnectionMax: ['the same on one connection', '`BUSY`'],
      streamsPerConnectionMax: ['calls on one connection, including watches', waits],
      callsInFlightMax: ['calls in progress', '`BUSY`'],
      watchQueueBytesMax: ['unread data of one watch', 'the watch pauses'],
      watchQueuesBytesMax: ['unread data of all watches', 'watches pause'],
      watchQueueBatchesMax: ['unread batches of one watch', 'the watch pauses'],
      watchStallMs: ['time without a read while the queue is full', '`SLOW_WATCHER`'],
      watchFinalStatusMs: ['time to read that error', 'the connection is closed'],
      watchProgressMs: ['heartbeat interval of an idle watch', '-'],
      watchReceiptsBytesMax: ['receipts cached for watches', 'the oldest are dropped'],
      watchReceiptRetryMs: ['longest retry delay for a receipt that is not ready', '-'],
      submitStreamWindow: ['unanswered messages on one `ProposeStream` or `Calls.Stream`', waits],
      noisePerConnection: [
        'messages without a valid signature on one connection',
        '`RATE_LIMITED`',
      ],
      noisePerAddress: ['the same from one address', '`RATE_LIMITED`'],
      refusalsPerPerson: ['refused messages signed by one key', '`RATE_LIMITED`'],
      pageBytesMax: ['entries in one response', 'a shorter page'],
      keepaliveMs: ['ping interval', '-'],
      keepaliveTimeoutMs: ['time to answer a ping', closed],
      connectionAgeMs: ['age of a connection', 'the client is asked to reconnect'],
      connectionAgeGraceMs: ['time for its calls to finish after that', closed],
      stopGraceMs: ['time for calls to finish when the node stops', '`NODE_STOPPING`'],
      receiveBytesMax: ['one gRPC message', 'gRPC `RESOURCE_EXHAUSTED`, `TOO_LARGE` in our client'],
      detachedPartsMax: ['detached parts of one message', tooLarge],
      payloadTypeBytesMax: ['a payload type', '`BAD_TYPE`'],
      keyIdLength: ['a key id, in characters, exactly', invalid],
      readerLabelsMax: ['labels of a reader', invalid],
      readerTextMax: ['characters of its unit, and of each label name and value', invalid],
      listLimitMax: ['`limit` of a list request', '`INPUT_INVALID`'],
      listStatesMax: ['`states` of a request that lists changes', '`INPUT_INVALID`'],
    },
  },
  {
    title: 'Peer port',
    source:
      'src/wire/limits.ts, src/node/transport/limits.ts, src/node/transport/options.ts, src/node/limits.ts',
    intro: 'Only the first limit applies to callers that are not nodes of the cluster.',
    values: ({ wire, transport, timing, node }) => ({ ...transport, ...wire, ...timing, ...node }),
    rows: {
      keyBytesPerDayDefault: [
        'accepted messages of one key through one leader, at once or over a day; the default of `limits.keyBytesPerDay`',
        '`RATE_LIMITED`',
      ],
      refusedBytesPerDay: [
        'refused messages of one key that one leader puts into the log, at once or over a day',
        'the same refusal, without an entry; valid messages pass one at a time',
      ],
      strangersMax: ['connections without a valid Hello', 'the oldest is closed'],
      unflushedFramesMax: ['unsent frames in a stream', 'messages are queued'],
      unflushedBytesMax: ['unsent bytes in a stream', 'messages are queued'],
      queuedMessagesMax: ['messages queued for one peer', 'the stream is reopened'],
      queuedBytesMax: ['bytes queued for one peer', 'the stream is reopened'],
      messageBytesMax: ['one gRPC message', 'the stream ends'],
      frameBytesTarget: ['messages batched in one frame', 'another frame'],
      wordLengthMax: ['an identifier or address in a frame', 'the stream ends'],
      frameMessagesMax: ['messages in one frame', 'another frame; the receiver ends the stream'],
      hashPathMax: ['hashes in an audit log proof from a peer', 'the fetch ends'],
      configurationIdsMax: [
        'nodes named in one configuration of an offered snapshot',
        'the stream ends',
      ],
      fetchesMax: ['concurrent fetches of snapshots and entries from this node', '`BUSY`'],
      fetchesOfOneMax: ['the same by one peer', '`BUSY`'],
      fetchedPartBytesMax: ['one part of a fetched snapshot', 'another part'],
      fetchStallMs: ['time without progress in a fetch', 'the fetch is cancelled'],
      removedGraceMs: ['time for a removed node to learn of its removal', closed],
      helloTimeoutMs: ['time for TLS and Hello, at the first attempt', closed],
      helloTimeoutMaxMs: ['the same at most; it doubles after each failure', closed],
      backoffMinMs: ['first reconnect delay', '-'],
      backoffMaxMs: ['longest reconnect delay', '-'],
      keepaliveMs: ['ping interval', '-'],
      rollCallMs: [
        'time for a process to answer when a second one claims its node id',
        'the second one replaces it',
      ],
      ownAddressMs: [
        'interval at which a node checks its own address for a copy; six times as long while it reaches a peer',
        '-',
      ],
      unprovenBytesMax: [
        'audit log leaves sent between two proofs, not counting the last leaf',
        'another proof; the fetch ends',
      ],
      avoidedMs: ['time for which a peer that sent bad data is avoided', 'it is asked again'],
      introducedMax: [
        'nodes that have introduced themselves and are not in the log yet',
        'no connection to further ones',
      ],
      leaderWaitMs: ['time that a command or read waits for a leader', '`NOT_LEADER`'],
      successorWaitMs: [
        'time that `Status` with `silent_leader` waits for another leader',
        'it answers',
      ],
      promiseMs: ['time to certify a promised receipt', 'the promise is broken'],
      checkpointWaitMs: [
        'time that a reader of the audit log waits for a checkpoint of the newest leaves',
        'the previous checkpoint is served',
      ],
      receiptPollMs: ['poll interval for witness cosignatures', '-'],
      receiptWaitMs: ['time that a receipt waits for the nodes to cosign', '`NOT_CERTIFIED`'],
    },
  },
  {
    title: 'Signals',
    source: 'src/node/signals/limits.ts',
    intro: 'See [Signals](signals.md).',
    values: ({ signals }) => signals,
    rows: {
      signalsMax: ['signals', 'the last by name are not collected'],
      samplesKeptMax: ['samples kept per source', 'the oldest are dropped'],
      missingIntervals: ['intervals without a sample', 'the source counts as missing'],
      sampleAheadMsMax: ['how far a sample can be ahead of the node’s clock', 'it is refused'],
      sampleBehindMsMax: ['how far it can be behind, on top of those intervals', 'it is refused'],
      pullTimeoutMs: [
        'time for a Prometheus query; at most one interval',
        'the source shows a problem',
      ],
      pullAnswerBytesMax: ['a Prometheus response', 'the source shows a problem'],
      pullUnitsBytesMax: [
        'a response with values per unit, or with scrape times',
        'the source shows a problem; without scrape times, each response counts as a sample',
      ],
      scrapeAgeMsMax: ['age of the latest scrape of a target', 'each response counts as a sample'],
      unitsOfSourceMax: ['units of one source', 'the newest are left out'],
      unitsMax: ['units of all sources together', 'the same'],
      roundsKeptMax: ['intervals kept per unit', 'the oldest are dropped'],
    },
  },
  {
    title: 'Webhooks',
    source: 'src/node/notifications/limits.ts',
    intro: 'See [notices.md](notices.md).',
    values: ({ notify }) => notify,
    rows: {
      noticesWaitingMax: [
        'notifications queued for one webhook',
        'further ones are queued when there is space',
      ],
      noticeLifeMs: ['time from the event until delivery', 'the notification is dropped'],
      deliveryTimeoutMs: ['time for one response', 'it is retried'],
      retryMsMin: ['first retry delay; it doubles each time', '-'],
      retryMsMax: ['longest retry delay', '-'],
      patienceMs: ['time after a change was blamed, with no action', '`incident.open`'],
      approvalPatienceMs: ['time that a change waits for approvals', '`approval.wanted`'],
      checkPatienceMs: ['time that an approved change waits for a check', '`check.overdue`'],
      reportsPatienceMs: ['time that a stage waits for reports after its end', '`rollout.overdue`'],
      unitsNamedMax: ['failed units named for one rollback', 'the rest is left out'],
      scannedMax: [
        'newest incidents, changes and open changes that are scanned for events',
        'older ones send nothing',
      ],
      touchedMax: [
        'recently updated changes that are scanned, of any age',
        'older ones send nothing',
      ],
      expiryNoticeMsMax: [
        'warning time before a change expires; at most a quarter of its lifetime',
        '`change.expiring`',
      ],
      pathsListedMax: ['paths listed for one change', 'the rest is left out'],
      pathsShownMax: ['paths shown in a chat', 'the rest is counted'],
      peopleNamedMax: ['people named or mentioned in one notice', 'the rest is left out'],
      usersTextLengthMax: ['characters of a title or a list of paths', 'it is cut'],
      quoteLengthMax: ['characters of a comment', 'it is cut'],
      commentWindowMs: ['window in which comments are counted', 'the count starts again'],
      commentNoticesOfChangeMax: ["one person's comments on one change in a window", 'no notice'],
      commentNoticesMax: ["one person's comments for one webhook in a window", 'no notice'],
      handOverMsMax: ['time that a new leader waits to hear what was delivered', 'it sends'],
      marksToldMax: ['delivered notices that a node tells another', 'older ones may come twice'],
      marksKeptMax: ['delivered notices that a node learns from others', 'they may come twice'],
    },
  },
  {
    title: 'Detector statements',
    source: 'src/node/incidents/limits.ts',
    intro: 'Followers send the statements of their [detectors](rollback.md) to the leader.',
    values: ({ response }) => response,
    rows: {
      logTimeBehindMaxMs: [
        'how far log time can lag when a command is applied',
        'a Tick comes first',
      ],
      statementBytesMax: ['one statement with its evidence', 'the leader drops it'],
      statementsInWindowMax: ['statements of one node per window', 'the leader drops the rest'],
      statementWindowMs: ['length of that window', 'the count starts again'],
      evidenceSamplesMax: ['samples per source in the evidence', 'the oldest are left out'],
      evidenceChangesMax: ['changes in its ranking', 'the least suspect are left out'],
      valuesBegunMax: [
        'unit values from which the comparisons of a staged rollout start in one second',
        'the others start in the next seconds',
      ],
    },
  },
  {
    title: 'Status port',
    source: 'src/server/admin/limits.ts',
    intro: 'Plain HTTP.',
    values: ({ status }) => status,
    rows: {
      connectionsMax: ['connections', 'the new one is closed'],
      bodyBytesMax: ['body of a request', tooLarge],
      headerBytesMax: ['headers of a request', 'HTTP 431'],
      requestTimeoutMs: ['time to receive a request', 'HTTP 408'],
      keepAliveTimeoutMs: ['idle time of a connection', closed],
      changesListedMax: [
        '`limit` of `/changes`, `/search`, `/waiting` and `/deployments`',
        '`INPUT_INVALID`',
      ],
      pathsShownMax: ['paths shown for one change', 'the rest is counted'],
      candidatesShownMax: ['people shown for one required approval', 'the rest is left out'],
      findingsShownMax: ['findings shown for one risk report', 'the rest is counted'],
      changesSearchedMax: ['changes that one search looks through, about', 'go on at `next`'],
      releasesListedMax: ['targets whose releases `/deployments` lists', 'name a `target`'],
      targetsSearchedMax: ['targets in which it looks for them, about', 'name a `target`'],
      searchLengthMax: ['characters in `q` of `/search`', '`INPUT_INVALID`'],
      rollbackNoticeMs: ['age of a rollback in `/rollbacks`', 'it is only in `/incidents`'],
      rollbacksShownMax: ['rollbacks in `/rollbacks`', 'older ones are only in `/incidents`'],
      changesInEventMax: ['changes in one event of `/events`', 'listeners get a full snapshot'],
      messageBytesMax: ['a signed message in `POST /messages`', tooLarge],
      proposalBytesMax: ['a proposal in `POST /messages` or `POST /previews`', tooLarge],
      valuesListedMax: ['`limit` of `/values`', '`INPUT_INVALID`'],
      folderCountMax: ['values counted in a folder of `/values`', '`hasMore` is set'],
      pathsSearchedMax: ['paths that one request to `/values` searches', 'go on at `next`'],
      valuesSearchedMax: ['values that it searches with `in=values`', 'go on at `next`'],
      valueBytesSearchedMax: ['the size of those values', 'go on at `next`'],
      searchTextMax: ['characters of `q` in `/values`', '`INPUT_INVALID`'],
      writesListedMax: ['`limit` of `/values/history`', '`INPUT_INVALID`'],
      historyBytesMax: ['values in one answer of `/values/history`', 'go on at `next`'],
      liveListenersMax: ['readers of `/events`', '`BUSY`'],
      exportBytesMax: [
        'an OpenTelemetry export, compressed or not, as its specification recommends; attributes can take 16 KiB per point and 24 MiB in total',
        tooLarge,
      ],
      liveStuckAfterMs: ['time without a read of `/events`', closed],
      timelineEventsMax: [
        'events in `/timeline`',
        'the page says so, and links to the earlier ones',
      ],
      timelineDifferencesMax: ['events in it that have a line of difference', 'the rest have none'],
      timelineExaminedMax: [
        'activations, stages and writes of freezes that it examines, each',
        'the same; lifted freezes may be left out',
      ],
      timelineSeriesMax: ['signal sources in it', 'bad signals come first; choose another by name'],
      freezeNoticeMs: [
        'how early the page announces a freeze',
        'it is only in `countersign freeze list`',
      ],
      seriesShownMax: ['signal sources shown for an incident', 'the rest is left out'],
      incidentMsMax: ['time span shown of those signals', 'the rest is left out'],
      incidentBeforeMs: ['part of it before the change was activated', 'the same'],
      incidentAfterMs: ['part of it after the incident ended', 'the same'],
      incidentChangesScannedMax: [
        'changes before the end of an incident that are scanned for activations during it',
        'older ones are not shown',
      ],
    },
  },
  {
    title: 'Configuration over HTTP',
    source: 'src/server/http/limits.ts',
    intro:
      'On the status port of a node and on the port of an edge. See [HTTP](reading-configuration.md#http).',
    values: ({ http: { nodeConfigLimits, ...others } }) => ({ ...nodeConfigLimits, ...others }),
    rows: {
      readersMax: ['streams and waiting requests of a node', '`BUSY`'],
      stuckAfterMs: ['time without a read of a stream', closed],
      keepAliveMs: ['heartbeat interval of a stream', '-'],
      retryMs: ['reconnect delay of an EventSource after a broken stream', '-'],
      refusedRetryMs: ['the same after a refusal', '-'],
      longestWaitMs: ['`wait`', '`INPUT_INVALID`'],
      entriesListedMax: ['entries of a list', '`INPUT_INVALID`; continue at `next`'],
      listBytesMax: ['values of a list', 'continue at `next`'],
      treeValuesMax: ['values of a `?tree`', '`INPUT_INVALID`; read the list'],
      treeBytesMax: ['their size, with their paths', 'the same'],
      eventTextsMax: ['events cached for other readers of a prefix', 'they are encoded again'],
      eventTextBytesMax: ['their size', 'the same'],
      readerLabelsMax: ['labels of a reader', '`INPUT_INVALID`'],
      readerTextMax: [
        'characters of its unit, and of each label name and value',
        '`INPUT_INVALID`',
      ],
    },
  },
  {
    title: 'Large answers',
    source: 'src/server/reading/limits.ts',
    intro: 'Values, lists and histories, on all ports of a node or an edge together.',
    values: ({ reading }) => reading,
    rows: {
      smallAnswerBytesMax: ['an answer that never waits for others', 'it is a large one'],
      largeAnswersMax: ['large answers that are being made or sent', 'the next one waits'],
      largeAnswersPerHostMax: ['of these, for one host', 'the next one waits'],
      largeAnswersPerConnectionMax: ['of these, for one connection', 'the next one waits'],
      largeAnswerStallMs: ['time to take a large answer while others wait', closed],
    },
  },
  {
    title: 'Reports of units',
    source: 'src/server/reports/limits.ts',
    intro: 'On all ports of a node or an edge together.',
    values: ({ reports }) => reports,
    rows: {
      nodeUnitsPerSecond: ['reported units per second and signer, at a node', '`RATE_LIMITED`'],
      edgeUnitsPerSecond: ['the same at an edge', '`RATE_LIMITED`'],
      revisionsAheadMax: [
        "how far a reported revision can be ahead of the server's",
        '`BODY_INVALID`',
      ],
      reportCostUnits: ['what a report itself counts as in these rates', 'it is always added'],
      relayedPerPersonMax: ['units of one person that a relay reports', '`TOO_MANY_UNITS`'],
      relayedMax: ['units that a relay reports', '`TOO_MANY_UNITS`'],
      unreportingMax: ['named readers that a relay remembers', 'further ones are not shown'],
      waitingReportBytesMax: ['reports on their way to or from other nodes', 'they are dropped'],
      adoptionsMax: ['changes and paths in one `Config.Adoption`', '`INPUT_INVALID`'],
    },
  },
  {
    title: 'Known units',
    source: 'src/incidents/units/registry-limits.ts',
    intro: 'A unit counts once more for each 512 bytes of its name, labels and paths.',
    values: ({ units }) => units,
    rows: {
      unitsPerSignerMax: ['units of one signer', '`TOO_MANY_UNITS`'],
      unitsMax: ['units of all signers', '`TOO_MANY_UNITS`'],
      unitsReserved: ['units for which every signer has room', 'the total applies'],
      entriesPerUnitMax: ['runs and relays of one unit and signer', 'further ones are ignored'],
      unitForgottenAfterMs: ['time for which a unit is silent or unknown', 'it is forgotten'],
      reportClockSkewMsMax: ["a report's `at` from the receiver's clock", '`REPORT_UNTIMELY`'],
      relayCycleMs: ['time until a relay has repeated each unit', 'it begins again'],
    },
  },
  {
    title: 'Edge replicas',
    source: 'src/daemons/edge/limits.ts',
    intro: 'The other limits of its gRPC port are those of a node.',
    values: ({ edge: { edgeApiLimits, defaultPace, ...others } }) => ({
      ...{ ...edgeApiLimits, ...defaultPace },
      ...others,
    }),
    rows: {
      watchersMax: ['watches, streams and waiting requests', '`BUSY`'],
      httpConnectionsMax: ['connections over HTTP', 'the new one is closed'],
      requestTimeoutMs: ['time to receive a request', 'HTTP 408'],
      connectionsMax: ['connections of the gRPC port', 'the new one is closed'],
      streamsPerConnectionMax: ['calls and watches on one of them', 'the next one waits'],
      callsInFlightMax: ['calls in progress, in total', '`BUSY`'],
      refusedForMs: [
        'time in which an edge refuses all that it is sent, for each upstream up to three',
        'it is not ready',
      ],
      refusalKeptMs: [
        'time since the last refusal',
        'the upstreams count as down, and the edge is ready',
      ],
      answerMs: ['time for an upstream node or edge to answer', 'another one is asked'],
      staleMs: ['age of the data', 'another upstream is tried'],
      checkpointEveryMs: ['poll interval for the latest checkpoint', '-'],
      followAgainMs: ['delay before a watch is restarted', '-'],
      passingSizesMax: ['remembered checkpoints without a change', 'the oldest is forgotten'],
      alarmsShownMax: ['alarms in `/status`', 'older ones stay on the disk'],
    },
  },
  {
    title: 'Kubernetes admission',
    source: 'src/daemons/admission/limits.ts',
    intro:
      'Its copy has the limits of an edge. See [Kubernetes admission](kubernetes-admission.md).',
    values: ({ admission }) => admission.admissionLimits,
    rows: {
      reviewBytesMax: ['one review, with the old and the new object', 'HTTP 413'],
      reviewPiecesMax: ['pieces in which one review arrives', 'HTTP 413'],
      valuesReadMax: [
        'values on the way to the images of both objects. A container counts three times',
        'the object is denied',
      ],
      bytesInFlightMax: [
        'unfinished requests of all connections',
        'the address that holds the most gets HTTP 429 for its oldest',
      ],
      imagesMax: ['new or changed images in one object', 'the object is denied'],
      imageLengthMax: ['characters of an image reference', 'the object is denied'],
      imagesShownMax: ['images explained in one answer', 'the others are counted'],
      hookBytesMax: ['body of a POST to `/approval/`', 'HTTP 413'],
      listedBytesMax: ['one object given to `admission check --running`', '`INPUT_INVALID`'],
      findingsShownMax: ['rows of each table that it prints', 'only `--json` has the others'],
      connectionsMax: [
        'connections of each port',
        'the address with the most loses its least recently used one',
      ],
      requestTimeoutMs: ['time to receive a request', 'HTTP 408'],
      idleTimeoutMs: ['time between two requests on a connection', closed],
      catchUpMs: ['time that a restart with a stale copy waits for a newer one', 'it is ready'],
      silenceMs: ['time without a new checkpoint before `fail: open` applies', '-'],
      logWaitingBytesMax: [
        'log lines that wait for a slow reader',
        'lines are dropped and counted',
      ],
      namespacesMax: ['`namespaces` of a policy, and its `warnOnly`', 'the policy is not valid'],
      exceptionsMax: ['`exceptions` of a policy', 'the same'],
      kindsMax: ['`kinds` of a policy', 'the same'],
      patternsMax: [
        '`sharedTargets`, and items of one list in an exception, a kind or `releases`',
        'the same',
      ],
      valuesComparedMax: ['values in an object that is compared with a release', 'it is denied'],
      earlierReleasesMax: [
        'earlier releases of a target that replacements are compared with',
        'the pods of an older one count as older than the first release',
      ],
    },
  },
  {
    title: 'Library',
    source: 'src/client/config/limits.ts',
    intro: 'For `openConfig` of the [library](reading-configuration.md#library).',
    values: ({ consumer }) => consumer,
    rows: {
      cacheCharactersMax: ['characters in the cache file', '`CACHE_FAILED`; the old file stays'],
      usualStartMs: ['time to wait for the cluster at startup', 'the cache is used'],
      validateMsMax: ['time for one call of `validate`', 'the values are refused'],
      followAgainMs: ['delay before a watch is restarted', '-'],
      keepConfirmedEveryMs: [
        'how much too high the reported age can be after a restart',
        'the cache is updated',
      ],
    },
  },
  {
    title: 'Exec',
    source: 'src/daemons/exec/limits.ts',
    intro: 'For [`countersign exec`](file-agent.md#environment-variables).',
    values: ({ exec }) => exec,
    rows: {
      variableBytesMax: ['one variable, with its name', 'the values are refused'],
      environmentBytesMax: ['all variables and arguments', 'the same'],
      usualStopMs: ['time for a program to end at a restart (`--stop-timeout`)', 'it is killed'],
    },
  },
  {
    title: 'Reporting units',
    source: 'src/client/unit/limits.ts',
    intro:
      'For the library and the file agent, when they [report](reading-configuration.md#refuse-and-report) or go back.',
    values: ({ unit }) => unit,
    rows: {
      usualReportEveryMs: ['default time between heartbeats', '-'],
      heartbeatMsMin: [
        'least time for a node to take a report, and for `health` in the library',
        'another node is tried; the unit is `failing`',
      ],
      announceMsMax: ['wait for the first report at a start', 'the service starts'],
      leaveMsMax: ['wait for the last report', 'the unit will count as silent'],
      suspectsMax: [
        'changes that are left out in turn to find the refused one',
        'the oldest is blamed',
      ],
      revertAfterMsMin: ['least `revertAfterMs`', '`INPUT_INVALID`'],
      timerMsMax: ['largest `revertAfterMs`', '`INPUT_INVALID`'],
      retryRevertedMs: ['time until a suspected change is tried once more', '-'],
    },
  },
  {
    title: 'Applying releases',
    source: 'src/daemons/file-agent/release/limits.ts',
    intro: 'See [releases.md](releases.md#apply-it).',
    values: ({ applying }) => applying,
    rows: {
      usualRolloutWaitMs: ['default of `release.wait`', 'the unit is `failing`'],
      refusalPatienceMs: [
        'time for which a refused apply is repeated before it is reported',
        'the unit reports `refused`, and goes on trying',
      ],
      releasesRememberedMax: [
        'releases that the file agent remembers to have rolled out',
        'a return to an older one is treated like a new release',
      ],
      statefulPodsMax: [
        'pods of a StatefulSet that are examined',
        'a later one is not deleted if it is stuck',
      ],
      kubectlOutputBytesMax: ['output of one run of kubectl', 'the run counts as failed'],
    },
  },
  {
    title: 'Deployments',
    source: 'src/client/deployments/limits.ts',
    intro: 'A value above them [approves nothing](deployments.md#how-an-approval-is-stored).',
    values: ({ deployments }) => deployments.deploymentLimits,
    rows: {
      targetBytesMax: ['a target', '`INPUT_INVALID`'],
      targetSegmentsMax: ['segments of a target', '`INPUT_INVALID`'],
      textBytesMax: ["the artifact's name, repository and commit, each", '`INPUT_INVALID`'],
      manifestBytesMax: ['a manifest, or a file for `--pin`', '`INPUT_INVALID`'],
      releaseBytesMax: ['the objects of a release, as JSON', '`INPUT_INVALID`'],
      releaseImagesMax: ['different digests in a release', '`INPUT_INVALID`'],
      planLinesMax: ['changes in an infrastructure plan', '`INPUT_INVALID`'],
      planJsonBytesMax: ['the output of `show -json` for a plan', '`INPUT_INVALID`'],
      planReadMsMax: ['the time that this takes', '`INPUT_INVALID`'],
      releasesSearchedMax: [
        "a target's latest releases, and changes for them, that the gate remembers",
        'an older release is proposed as a new one',
      ],
    },
  },
  {
    title: 'Reviewing a change',
    source: 'src/client/review/limits.ts',
    intro: 'They limit [what approvers see](releases.md#what-approvers-see) at first.',
    values: ({ review }) => review.reviewLimits,
    rows: {
      releaseLinesMax: ['lines of differing fields', 'the largest objects are folded'],
      foldedLinesMax: ['lines of a folded object', 'its other fields are counted'],
      commitsListedMax: ['commits in the reason of a release', 'the rest is counted'],
      differenceLengthMax: ['characters of the difference in a list', 'the rest is cut or counted'],
    },
  },
  {
    title: 'Printing a file',
    source: 'src/cli/values/limits.ts',
    intro: 'For [`get --format`](files.md#print-a-prefix-as-a-file).',
    values: ({ printing }) => printing,
    rows: { readsMax: ['reads of a prefix until two in a row are equal', '`BUSY`'] },
  },
  {
    title: 'Pull requests',
    source: 'src/client/forge/limits.ts',
    intro: 'These apply to the calls to GitHub, GitLab and Gitea.',
    values: ({ forge }) => forge.forgeLimits,
    rows: {
      commentBytesMax: ['the comment', 'it says how many lines are left out'],
      summaryCharactersMax: ['the text of the status', 'it is cut'],
      pagesMax: ['pages of 100 comments that are searched', '`FORGE_REFUSED`'],
      answerMsMax: ['the wait for one answer', 'the call is tried again'],
      attemptsMax: ['attempts of one call', '`FORGE_UNAVAILABLE`'],
    },
  },
  {
    title: 'Invitations',
    source: 'src/client/invitations/limits.ts',
    intro: 'Each node keeps [requests to join](people.md#invite-a-person) in memory.',
    values: ({ invitations }) => invitations.invitationLimits,
    rows: {
      lifeMsMax: ['how long an invitation is valid', invalid],
      groupsMax: ['groups of an invitation', invalid],
      requestBytesMax: ['one request', tooLarge],
      requestsPerInvitationMax: ['different requests with one invitation', '`QUOTA_EXCEEDED`'],
      invitationsPerInviterMax: [
        "one person's invitations whose requests wait",
        '`QUOTA_EXCEEDED`',
      ],
      listedMax: ['requests in one list', 'later ones are left out'],
    },
  },
  {
    title: 'Witness port',
    source: 'src/daemons/witness/limits.ts',
    intro: 'Plain HTTP. See [Witnesses](witnesses.md).',
    values: ({ witness }) => witness,
    rows: {
      connectionsMax: ['connections', 'the new one is closed'],
      bodyBytesMax: ['body of a request', 'HTTP 413'],
      headerBytesMax: ['headers of a request', 'HTTP 431'],
      requestTimeoutMs: ['time to receive a request', 'HTTP 408'],
      keepAliveTimeoutMs: ['idle time of a connection', closed],
      logsMax: ['logs in a configuration', '`INPUT_INVALID`'],
    },
  },
  {
    title: 'Creating a cluster by invitation',
    source: 'src/provisioning/founding/limits.ts',
    intro: 'For `countersign init --invite`, and for `countersign join` with its invitation.',
    values: ({ founding }) => founding.foundingLimits,
    rows: {
      arrivalsMax: ['requests of people and nodes', '`CALLER_REFUSED`'],
      connectionsMax: ['open connections', closed],
      requestBytesMax: ['one request', '`CALLER_REFUSED`'],
      answerBytesMax: ["the founder's answer", '`INPUT_INVALID`'],
      connectionMsMax: ['one connection', closed],
      invitationMsMax: ['`--timeout`, the lifetime of the invitation', '`USAGE`'],
    },
  },
  {
    title: 'Evidence',
    source: 'src/client/evidence/limits.ts',
    intro: 'For `countersign audit export --evidence`. A period may have any number of changes.',
    values: ({ evidence }) => evidence,
    rows: {
      receiptsAheadMax: ['concurrent requests for receipts', 'the next one waits'],
      rememberedLengthMax: ['a value, as JSON', 'the next row does not show it as the old value'],
    },
  },
  {
    title: 'Following a log',
    source: 'src/client/audit-log/limits.ts',
    intro:
      'For `countersign audit` when it reads a log over HTTP. The limits of proofs and notes apply too.',
    values: ({ monitor }) => monitor,
    rows: {
      answerTimeoutMs: ['time for one complete response', 'it is retried'],
      bundlesAheadMax: ['concurrent downloads of bundles', 'the next one waits'],
      partsAheadMax: ['concurrent downloads of detached parts', 'the next one waits'],
      exportedLineBytesMax: ['last line of an export that is resumed', '`INPUT_INVALID`'],
      attemptsMax: ['attempts per request', '`LOG_UNAVAILABLE`; an older checkpoint: an alarm'],
      refusalBytesMax: ['body of a "not found" response', 'the rest is not read'],
      backoffMs: ['first retry delay; it doubles each time', '-'],
      progressMs: ['interval of progress lines', '-'],
      everySecondsMax: ['seconds between two checks', '`USAGE`'],
    },
  },
]

export function limitsPage(folders) {
  const parts = sections.map((section) => [
    `## ${section.title}`,
    '',
    section.intro,
    '',
    '| limit | value | applies to | when exceeded |',
    '|---|---|---|---|',
    ...rowsOf(section, section.values(folders), folders.approval.limits),
    '',
  ])
  return [
    '<!-- Made from the limits.ts of each folder and scripts/docs/limits-page.js by `npm run generate`. Do not edit. -->',
    '',
    '# Limits',
    '',
    'Every input has a limit. These are fixed, except the [quotas](#quotas-of-a-cluster). A node has more that you can',
    '[configure](configuration.md). [Errors](errors.md) explains the codes.',
    '',
    ...parts.flat(),
  ].join('\n')
}

function rowsOf({ source, rows, same = {} }, values, signed) {
  for (const name of Object.keys(rows)) {
    if (!(name in values))
      throw new Error(`scripts/docs/limits-page.js describes ${name}; ${source} has none.`)
  }
  for (const [name, value] of Object.entries(values)) {
    const other = same[name]
    if (other === undefined) {
      if (name in rows) continue
      throw new Error(`${name} of ${source} has no row in scripts/docs/limits-page.js.`)
    }
    if (signed[other] === value) continue
    throw new Error(`${name} of ${source} differs from ${other} of src/approval/limits.ts.`)
  }
  return Object.entries(rows)
    .filter(([, [, above]]) => above !== '-')
    .map(
      ([name, [what, above]]) =>
        `| \`${name}\` | ${valueText(name, values[name])} | ${what} | ${above} |`,
    )
}

function valueText(name, value) {
  if (typeof value === 'object') return `burst ${value.burst}, ${value.perSecond} per second`
  if (/Bytes/.test(name)) return bytesText(value)
  if (/Ms(Min|Max)?$/.test(name)) return timeText(value)
  return value.toLocaleString('en')
}

function bytesText(bytes) {
  const units = [
    ['MiB', 1024 * 1024],
    ['KiB', 1024],
  ]
  const [unit, size] = units.find(([, size]) => bytes >= size) ?? ['bytes', 1]
  return amountText(bytes / size, unit)
}

function timeText(ms) {
  const units = [
    ['d', 86_400_000],
    ['h', 3_600_000],
    ['min', 60_000],
    ['s', 1000],
  ]
  const [unit, size] = units.find(([, size]) => ms >= size) ?? ['ms', 1]
  return amountText(ms / size, unit)
}

function amountText(amount, unit) {
  const rounded = Number(amount.toFixed(3))
  return rounded === amount ? `${amount} ${unit}` : `about ${Number(amount.toFixed(1))} ${unit}`
}
