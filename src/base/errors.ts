/**
 * The table of stable error codes. A code is API: it is never renamed, and a retired one stays
 * listed and is not used again. docs/errors.md mirrors this table and a test holds both together.
 *
 * Statuses are names, so that this file imports nothing; each adapter maps them to its library.
 */
export type GrpcStatusName =
  | 'INVALID_ARGUMENT'
  | 'FAILED_PRECONDITION'
  | 'UNAUTHENTICATED'
  | 'PERMISSION_DENIED'
  | 'NOT_FOUND'
  | 'ALREADY_EXISTS'
  | 'RESOURCE_EXHAUSTED'
  | 'UNAVAILABLE'
  | 'DATA_LOSS'
  | 'OUT_OF_RANGE'
  | 'CANCELLED'
  | 'INTERNAL'

/** Of the command line. */
export const exitCodes = {
  0: 'done',
  1: 'a checked file is doubtful, or differs',
  2: 'usage or input',
  3: 'malformed message',
  4: 'refused by the state of the cluster',
  5: 'not authenticated or not allowed',
  6: 'not found',
  7: 'limit reached',
  8: 'not available now, try again',
  9: 'evidence of damage or fork',
  10: 'cannot tell: evidence is missing',
  11: 'an audit log contradicts itself, or what it has shown before',
  70: 'internal',
  130: 'cancelled',
} as const

export interface ErrorRow {
  readonly grpc: GrpcStatusName
  readonly http: number
  readonly exit: keyof typeof exitCodes
  /** The same bytes may be sent again without another decision by a person. */
  readonly retryable: boolean
  /** What is wrong and what to do. */
  readonly sentence: string
  /** Entry of docs/runbook.md. Whatever a node may end with has one: those with the HTTP status 500 or 507. */
  readonly runbook?: string
  /** Nothing returns it, so docs/errors.md leaves it out. The code is kept, so that it never means something else. */
  readonly isReserved?: true
}

export const errorTable = {
  NON_CANONICAL: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence:
      'The signed body is not canonical JSON (RFC 8785). Encode it canonically and sign again.',
  },
  BAD_TYPE: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence:
      'The payload type is unknown or does not fit the call. Use the type that belongs to this message.',
  },
  VALUE_NOT_CANONICAL: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence:
      'A value is outside I-JSON: numbers up to 2^53-1, no lone surrogates, no duplicate names, depth at most 32.',
  },
  TOO_LARGE: {
    grpc: 'INVALID_ARGUMENT',
    http: 413,
    exit: 3,
    retryable: false,
    sentence: 'The message is over a documented limit. Make it smaller or split the change.',
  },
  BODY_INVALID: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence:
      'A field is missing, unknown or out of range. Correct the named field and sign again.',
  },
  KIND_MISMATCH: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence: 'The paths belong to another kind, or to several kinds. Split the change by kind.',
  },
  WRONG_CLUSTER: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence:
      'The message was signed for another cluster. Sign it for the cluster that you are talking to.',
  },
  FEATURE_LEVEL: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The cluster has not committed the feature level that this needs. Raise /sys/cluster/featureLevel first.',
  },
  LEVEL_UNSUPPORTED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Not every member is known to know the feature level. Upgrade and start the nodes that the message names, or remove them, then send it again.',
  },
  UNKNOWN_KEY: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence:
      'No person of this cluster owns the signing key. Register the key with an identity change.',
  },
  KEY_REVOKED: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence: 'The signing key has been revoked. Sign with an active key.',
  },
  KEY_PENDING: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence: 'The key has not acknowledged the log yet. Run `countersign key ack` with it.',
  },
  KEY_TOO_NEW: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence:
      'The key was registered too late to approve this change. Approve with an older key, or propose again later.',
  },
  KEY_USE: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence: 'The key is not registered for this use. Sign with a key that has the use.',
  },
  BAD_SIGNATURE: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence:
      'The signature does not verify over exactly these bytes. Sign the bytes that you send.',
  },
  PERSON_INACTIVE: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence: 'The person is suspended or removed. Another person must act.',
  },
  NOT_IN_GROUP: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence:
      'The person holds no group that this action asks for. Ask a member of the named groups.',
  },
  SELF_APPROVAL: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence: 'An author or sponsor of the change cannot approve it. Ask somebody else.',
  },
  AGENT_CANNOT_APPROVE: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence: 'Only humans approve. Ask a human approver.',
  },
  AUTHOR_NOT_ALLOWED: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence:
      'No rule lets this author propose on the named path. Ask somebody whom the policy names.',
  },
  UNKNOWN_CHANGE: {
    grpc: 'NOT_FOUND',
    http: 404,
    exit: 6,
    retryable: false,
    sentence: 'There is no such change. Check the id with `countersign changes`.',
  },
  UNKNOWN_PATH: {
    grpc: 'NOT_FOUND',
    http: 404,
    exit: 6,
    retryable: false,
    sentence: 'Nothing is set at this path. Check it with `countersign list`.',
  },
  UNKNOWN_SIGNAL: {
    grpc: 'NOT_FOUND',
    http: 404,
    exit: 6,
    retryable: false,
    sentence:
      'There is no such signal, or no such source of it. See `countersign signal list` and `signal show`.',
  },
  UNKNOWN_INCIDENT: {
    grpc: 'NOT_FOUND',
    http: 404,
    exit: 6,
    retryable: false,
    sentence:
      'Nobody has blamed this change, and it was not taken back. See `countersign incident list`.',
  },
  NOT_A_POSTER: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence:
      'The signal does not name this service in `posters` of the source. Change it, or post as one that it names.',
  },
  TOKEN_UNKNOWN: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence:
      'The bearer token belongs to no source of this node. Compare it with `signals` in the configuration of the node.',
  },
  TOKEN_NEEDED: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence:
      'Only named people and services may read this, and nobody said who asks. Name yourself with `--as`, or send a token (docs/security.md#read-access).',
  },
  TOKEN_REFUSED: {
    grpc: 'UNAUTHENTICATED',
    http: 401,
    exit: 5,
    retryable: false,
    sentence:
      'The token does not prove who reads. Make a new one with an active key, for this cluster and this server.',
  },
  NOT_A_READER: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence:
      'This is closed to you. Ask somebody who may change policies to name you in the document at /sys/readers/.',
  },
  REPLAYED: {
    grpc: 'ALREADY_EXISTS',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'An older or equal sequence number was used already. Sign again with the next one.',
  },
  WRONG_REVISION: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'The change has a newer revision. Look at it and decide again.',
  },
  CONTENT_MISMATCH: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'The content digest is not that of the revision. Look at the change again.',
  },
  RULES_CHANGED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The rules that bind this change have changed. Look again and sign the new rules digest.',
  },
  RISK_CHANGED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'A risk report has come, or a graver one. Do the same again: it shows the report before you sign.',
  },
  SEEN_TOO_OLD: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'The pinned log head is no longer kept. Refresh and sign again.',
    isReserved: true,
  },
  SEEN_UNKNOWN: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'The pinned log head is not certified here. Refresh and sign again.',
  },
  STALE_BASE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'A path has moved since the change was written. Propose it anew on the current base: `countersign propose --like CHANGE`.',
  },
  ORIGIN_INVALID: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Another cluster does not prove this change as it is proposed. Compare /sys/federation/<name> with its nodes and people, or propose the change without `origin`.',
  },
  ORIGIN_STALE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The change has been taken back in the other cluster, a later one of it was taken already, or its proof is too old. Get the receipt anew; `countersign federation status` shows where each change stands.',
  },
  ORIGIN_TOO_EARLY: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The change has not stood in the other cluster for as long as is asked. Wait, or propose it without `origin`.',
  },
  NOTHING_TO_DELETE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The change deletes a path that does not exist. Leave that operation out, or look at the path: `countersign list`.',
  },
  NODE_ID_USED: {
    grpc: 'ALREADY_EXISTS',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The node id was used before. Choose a new id: `countersign node add NEW` or `countersign node replace OLD --with NEW`.',
  },
  NODE_IDENTITY: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Incarnation and keys of a node never change and are never used again. Replace the node: `countersign node replace OLD --with NEW`.',
  },
  NODE_KEY_USED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The key belongs to a person or to another node. Make new keys: `countersign node add`.',
  },
  VOTERS_UNSAFE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The voters after this change could not go on. Keep 1 to 9 voters, most of them nodes of today; add others as learners first.',
  },
  ASSERT_FAILED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'A path that the change relies on has moved. Look at it and revise the change.',
  },
  DEP_NOT_READY: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'A change that this one depends on is not active yet. Wait for it.',
  },
  OVERLAPS_BAKE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'An overlapping change is still in its bake. Wait until it is over.',
  },
  ROLLBACK_CONFLICT: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'A later write stands on the paths to roll back. Propose a change that says what is wanted now.',
  },
  GRANT_USED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The change has been taken back already, and that works once. Propose what is wanted now.',
  },
  NO_GRANT: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Nobody may take this change back without new approvals. Propose it: `countersign rollback CHANGE --propose`.',
  },
  NO_AUTOPILOT: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'People have not allowed the nodes to do this by themselves. `countersign autopilot show` says how to.',
  },
  NODE_NEEDED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Without this node no majority of the voters would be well. Bring another node back first, or add one.',
  },
  ACTION_HELD: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Nodes do not do this by themselves: it failed the last time, or has not proved itself yet. Look why, then set the autopilot again.',
  },
  EPOCH_ENDED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The cluster was restored since, and this is of the time before (docs/operating.md#backup-and-restore). Look at what stands now, and do it again.',
  },
  OLD_CLUSTER_ANSWERS: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'A node of the cluster that is to be restored still answers, and two clusters would answer for one. Switch it off first (docs/operating.md#backup-and-restore).',
  },
  SEAL_MISFIT: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence:
      'A sealed value is not what its reference says. Seal it for this path and these services with `--seal`.',
  },
  RECIPIENT_CHANGED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'A value is sealed for a recipient that the service does not have now. Seal it again, for the recipient at /sys/services/.',
  },
  CANNOT_OPEN: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence:
      'No identity at hand opens the sealed value. Use the identity file of a service that it is sealed for, or have it sealed again.',
  },
  SCHEMA_INVALID: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'A value does not pass the schema in force. Correct the value.',
  },
  POLICY_BELOW_FLOOR: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'A rule asks for fewer approvers than the floor of genesis. Add seats.',
  },
  POLICY_UNSATISFIABLE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Nobody could satisfy the policy. Change the named rule or the members of its groups.',
  },
  WOULD_STRAND_QUORUM: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'After this change a rule could not be satisfied any more. Replace the person or key in the same change.',
  },
  OUTSIDE_WINDOW: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'No window of the matching rules is open. Wait for the next opening.',
  },
  FROZEN: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'A freeze covers a path of this change. Wait until it ends.',
  },
  HELD: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The next stage of the change does not begin. `countersign show` says whom or what it waits for.',
  },
  EXPIRED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'A deadline has passed. Sign again, or propose again.',
  },
  NOT_OPEN: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'The change is closed. Propose a new one.',
  },
  TRANSFER_FAILED: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence: 'Leadership was not handed over in time. Look at `countersign status` and try again.',
  },
  NOT_APPROVED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'The change lacks approvals. `countersign show` names the missing seats.',
  },
  NOT_ACTIVE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The change has not taken effect, so there is no receipt of it, and nothing to take back. `countersign show` says how it stands.',
  },
  NOTHING_TO_RATIFY: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Only an emergency that is active is ratified, and only once. `countersign status` names those that wait for it.',
  },
  UNRATIFIED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'An emergency was not ratified in time. It was undone; or it stands and something is in the way: ratify it, or take it back with `countersign rollback CHANGE --propose`.',
  },
  TRANSITION_NOT_ALLOWED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'The state of the change, or of the key, does not allow this. `countersign show` or `countersign people` says what is possible.',
  },
  RATE_LIMITED: {
    grpc: 'RESOURCE_EXHAUSTED',
    http: 429,
    exit: 7,
    retryable: true,
    sentence: 'Too many requests. Wait for the named time.',
  },
  QUOTA_EXCEEDED: {
    grpc: 'RESOURCE_EXHAUSTED',
    http: 429,
    exit: 7,
    retryable: false,
    sentence: 'A quota is used up. Close open changes, or wait.',
  },
  BUSY: {
    grpc: 'RESOURCE_EXHAUSTED',
    http: 429,
    exit: 7,
    retryable: true,
    sentence:
      'The node has too much work in flight; nothing was written. Send the same bytes again in a moment.',
  },
  SLOW_WATCHER: {
    grpc: 'RESOURCE_EXHAUSTED',
    http: 429,
    exit: 7,
    retryable: true,
    sentence:
      'The watcher did not read and was cut off. Resume after the last revision that you have.',
  },
  FORK_EVIDENCE: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'The pinned log head is not in this log: somebody has shown two histories. Stop and investigate.',
    isReserved: true,
  },
  TRUST_POLICY_INVALID: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 2,
    retryable: false,
    sentence:
      'The file is no trust policy (C2SP tlog-policy). Correct the named line; docs/audit.md has the form.',
  },
  PROOF_MALFORMED: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence:
      'The file is neither a receipt nor a proof (C2SP tlog-proof), so it proves nothing. Get it again from whoever gave it.',
  },
  EXPORT_ALTERED: {
    grpc: 'DATA_LOSS',
    http: 422,
    exit: 9,
    retryable: false,
    sentence:
      'Lines of this export are missing or were altered. Export the log again, and ask who could write the file.',
  },
  REPLAY_DIFFERS: {
    grpc: 'DATA_LOSS',
    http: 422,
    exit: 9,
    retryable: false,
    sentence:
      'The audit log breaks the rules of its own cluster at this leaf. Keep the log; ask every node for its own.',
  },
  REPLAY_UNDECIDED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 10,
    retryable: false,
    sentence:
      'What the leaf names by digest is not at hand, so the rest cannot be judged. Replay from a node or a mirror that has it.',
  },
  PROOF_INVALID: {
    grpc: 'DATA_LOSS',
    http: 422,
    exit: 9,
    retryable: false,
    sentence:
      'The proof contradicts itself, the leaf or a trusted key. Do not act on it; keep it and ask who made it.',
  },
  PROOF_UNDECIDED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 10,
    retryable: false,
    sentence:
      'Nothing in the proof is wrong, but evidence is missing. Get the leaf, the policy or the cosignatures that the message names; until then take it as unproven.',
  },
  ASK_A_NODE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'An edge holds what its nodes have shown it, and cannot say whether that is the latest. Read with `local` (`--local`), or ask a node.',
  },
  UNPROVEN: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 10,
    retryable: false,
    sentence:
      'No node could prove what it says by a receipt, so it was not taken. `details.finding` says what is wrong or missing. Keep the values that you have, and look at the nodes.',
  },
  CHECKPOINT_MALFORMED: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 3,
    retryable: false,
    sentence:
      'This is no checkpoint (C2SP tlog-checkpoint). Check the address: `<url>/checkpoint` is where a log has it.',
  },
  CHECKPOINT_INVALID: {
    grpc: 'DATA_LOSS',
    http: 422,
    exit: 9,
    retryable: false,
    sentence:
      'A key that the policy knows has a bad signature on the checkpoint, or it is of another log. Do not act on it; keep it and ask whoever runs the log.',
  },
  CHECKPOINT_UNDECIDED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 10,
    retryable: false,
    sentence:
      'Nothing in the checkpoint is wrong, but the policy does not know its log, or cosignatures are missing. Wait for the witnesses, or correct the policy; until then take it as unproven.',
  },
  LOG_CONTRADICTED: {
    grpc: 'DATA_LOSS',
    http: 422,
    exit: 11,
    retryable: false,
    sentence:
      'The log contradicts what it has shown before, or its own entries. Keep the mirror and the evidence file as they are, and show the evidence to others who follow this log.',
  },
  HISTORY_CONTRADICTED: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'An external witness has cosigned a history that this cluster does not have: it was set back to an older state, or shows two. Stop changes, keep every data directory and the evidence in `/status`, and find out which history is the true one.',
    runbook: 'a-witness-contradicts-the-cluster',
  },
  LOG_UNAVAILABLE: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence:
      'The log does not answer as it should, which says nothing about what is in it. Check the address and the network, and try again.',
  },
  TILES_DAMAGED: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'Stored tiles or entries of a log are missing, or do not fit its checkpoint. Keep the folder, and mirror the log anew into another one.',
    runbook: 'leaves-of-the-audit-log-are-damaged-or-missing',
  },
  NOT_CERTIFIED: {
    grpc: 'NOT_FOUND',
    http: 404,
    exit: 6,
    retryable: true,
    sentence:
      'Enough nodes have not cosigned the audit log that far yet. Ask again in a moment; `countersign status` shows nodes that are missing. Below feature level 3 there is no such log.',
  },
  UNKNOWN_TILE: {
    grpc: 'NOT_FOUND',
    http: 404,
    exit: 6,
    retryable: false,
    sentence:
      'There is no such tile, bundle or part of the certified audit log here. Ask for what a certified checkpoint covers, or ask another node. With `entriesFrom` the cluster has removed what older leaves say.',
  },
  RAFT_SAFETY_VIOLATION: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'The log of consensus would give up an entry that was committed: this node was altered, or the others went back to older disks. The node stops before it does. Delete nothing before you know which.',
    runbook: 'two-histories',
  },
  MEMBER_SET_BACK: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'A member no longer holds entries that it had acknowledged: it runs on an older copy of its disk, and may have forgotten how it voted. Replace it, then stop it: `countersign node replace OLD --with NEW`.',
    runbook: 'a-node-was-set-back-to-an-older-disk',
  },
  NOT_LEADER: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence: 'This node is not the leader. Follow the hint, or try another node.',
  },
  NODE_ISOLATED: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence:
      'This node is isolated: it votes and stores, and serves nobody. Ask another node; `countersign status` says why.',
  },
  NO_QUORUM: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence:
      'No majority of nodes answers. Read again; of a command the outcome is unknown: send the same bytes again.',
  },
  UNKNOWN_OUTCOME: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence:
      'The answer was lost; the command may or may not be committed. Send the same bytes again: it is applied once.',
  },
  UNCERTIFIED: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence: 'No majority of nodes has cosigned this yet. Try again.',
    isReserved: true,
  },
  UNWITNESSED: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence:
      'No external witness has cosigned this. Ask for the node-certified level, or try again.',
  },
  NODE_STOPPING: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence: 'The node is shutting down. Try another node.',
  },
  NODE_STARTING: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence: 'The node has not caught up yet. Try again in a moment, or try another node.',
  },
  NODES_ENDED: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: false,
    sentence: 'Every local node has ended by itself. Its log says why; mend that and start again.',
  },
  UNREACHABLE: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence:
      'No node answered at the given addresses. Start the nodes: `countersign up` in the folder that has them. If they run, check the addresses.',
  },
  CERTIFICATE_MISFIT: {
    grpc: 'UNAUTHENTICATED',
    http: 502,
    exit: 5,
    retryable: false,
    sentence:
      'The certificate of the node does not fit: `ca.pem` is not of this cluster, or the port is not the client port. Check `--dir` and the addresses. One that has ended is renewed: `countersign certificate renew`.',
  },
  COMPACTED: {
    grpc: 'OUT_OF_RANGE',
    http: 410,
    exit: 6,
    retryable: false,
    sentence:
      'The revision is no longer kept. Take a snapshot at the current revision and resume after it.',
  },
  MALFORMED_REQUEST: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 2,
    retryable: false,
    sentence: 'The request cannot be decoded. Check the client against proto/countersign/v1.',
  },
  CALLER_REFUSED: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence:
      'This port does not serve this caller. Ask from the same machine and without a proxy, or let the operator set `http.config` or `http.messages` (docs/configuration.md).',
  },
  UNKNOWN_ROUTE: {
    grpc: 'NOT_FOUND',
    http: 404,
    exit: 6,
    retryable: false,
    sentence: 'The status endpoint has no such resource. The answer lists those that exist.',
  },
  PEER_REFUSED: {
    grpc: 'PERMISSION_DENIED',
    http: 403,
    exit: 5,
    retryable: false,
    sentence:
      'The peer is not who it says it is. Check cluster id, node id, incarnation and certificate.',
  },
  FETCH_GONE: {
    grpc: 'NOT_FOUND',
    http: 404,
    exit: 6,
    retryable: true,
    sentence:
      'The peer does not hold what was fetched from it. Ask another peer, or for a newer one.',
  },
  NODE_REMOVED: {
    grpc: 'FAILED_PRECONDITION',
    http: 410,
    exit: 4,
    retryable: false,
    sentence:
      'The node was removed from the cluster and its id is not used again. Stop it; add a new node with a new id.',
    runbook: 'a-node-was-removed',
  },
  NODE_COPIED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'Two processes run as the same node, since its folder or its machine was copied. The younger one stops. Keep one, and never start the other again.',
    runbook: 'a-node-runs-twice',
  },
  CONFIG_INVALID: {
    grpc: 'FAILED_PRECONDITION',
    http: 500,
    exit: 2,
    retryable: false,
    sentence:
      'The configuration is not valid. Correct the named key; docs/configuration.md lists them all.',
    runbook: 'a-node-does-not-start',
  },
  NO_IDENTITY: {
    grpc: 'FAILED_PRECONDITION',
    http: 500,
    exit: 4,
    retryable: false,
    sentence:
      'The data directory holds no node identity, and a node never makes one itself. Mount its own directory; a member whose disk is lost is replaced: `countersign node replace OLD --with NEW`. Only a new cluster begins with `countersign init`.',
    runbook: 'a-node-does-not-start',
  },
  IDENTITY_MISMATCH: {
    grpc: 'FAILED_PRECONDITION',
    http: 500,
    exit: 4,
    retryable: false,
    sentence:
      'The data directory belongs to another node, incarnation or cluster. Point the node at its own directory.',
    runbook: 'a-node-does-not-start',
  },
  FETCHED_DAMAGED: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: true,
    sentence:
      'What a peer sent does not fit its digest. Nothing of it was kept; another peer is asked.',
    runbook: 'a-peer-sends-damaged-data',
  },
  SNAPSHOT_REFUSED: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: true,
    sentence:
      'The snapshot of a peer is not a state that the cluster has certified. Nothing of it was kept and another peer is asked; find out what is wrong with the one that is named.',
    runbook: 'a-peer-sends-damaged-data',
  },
  SNAPSHOT_UNCERTIFIED: {
    grpc: 'UNAVAILABLE',
    http: 503,
    exit: 8,
    retryable: true,
    sentence:
      'Nobody can vouch for the snapshot of a peer yet. It is fetched again; see that the nodes in contact follow the leader and cosign the audit log.',
  },
  GUARD_LOST: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'The node no longer knows what it voted, so it cannot take part under this identity again. Replace it with `countersign node replace`.',
    runbook: 'a-damaged-store',
  },
  DIVERGED: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'The node has made another audit log than the majority: it was altered, or the others went back to older disks. Delete nothing before you know which.',
    runbook: 'a-node-that-differs',
  },
  WITNESS_STATE_LOST: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'The witness no longer knows what it has cosigned, so it could sign a second history. Give it its own state, never an older copy; else found another witness with another key: `countersign witness init`.',
    runbook: 'a-witness-forgot-what-it-has-signed',
  },
  STORE_DAMAGED: {
    grpc: 'DATA_LOSS',
    http: 500,
    exit: 9,
    retryable: false,
    sentence:
      'A stored record fails its check. The node does not start; keep the directory: the other nodes hold the log.',
    runbook: 'a-damaged-store',
  },
  STORE_LOCKED: {
    grpc: 'FAILED_PRECONDITION',
    http: 500,
    exit: 4,
    retryable: false,
    sentence: 'Another process has the data directory open. Stop that process first.',
    runbook: 'another-process-has-the-data-directory',
  },
  FILE_LIMIT: {
    grpc: 'RESOURCE_EXHAUSTED',
    http: 500,
    exit: 7,
    retryable: false,
    sentence:
      'This process may not open enough files. Raise the limit (`ulimit -Hn`, `LimitNOFILE` of systemd), then start it again.',
    runbook: 'too-few-files-may-be-open',
  },
  STORE_FAILED: {
    grpc: 'UNAVAILABLE',
    http: 500,
    exit: 8,
    retryable: false,
    sentence: 'A write to disk failed. The node stops; check disk and space, then start it again.',
    runbook: 'a-write-fails',
  },
  DISK_FULL: {
    grpc: 'RESOURCE_EXHAUSTED',
    http: 507,
    exit: 7,
    retryable: false,
    sentence: 'The disk is full. Free space, then start the node again.',
    runbook: 'the-disk-is-full',
  },
  VERSION_UNKNOWN: {
    grpc: 'FAILED_PRECONDITION',
    http: 500,
    exit: 4,
    retryable: false,
    sentence: 'The log was written by a newer build. Start this node with that build.',
    runbook: 'a-node-does-not-start',
  },
  ALREADY_INITIALISED: {
    grpc: 'ALREADY_EXISTS',
    http: 409,
    exit: 4,
    retryable: false,
    sentence: 'There is cluster material in this directory already. Choose another directory.',
  },
  GENESIS_INVALID: {
    grpc: 'FAILED_PRECONDITION',
    http: 500,
    exit: 4,
    retryable: false,
    sentence: 'The genesis document is not valid. Correct what the message names.',
    runbook: 'a-node-does-not-start',
  },
  KEY_FILE: {
    grpc: 'FAILED_PRECONDITION',
    http: 500,
    exit: 4,
    retryable: false,
    sentence: 'The key file cannot be used. Check its path, mode (0600) and passphrase.',
    runbook: 'a-node-does-not-start',
  },
  INPUT_INVALID: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 2,
    retryable: false,
    sentence: 'The input is not valid. Correct what the message names.',
  },
  USAGE: {
    grpc: 'INVALID_ARGUMENT',
    http: 400,
    exit: 2,
    retryable: false,
    sentence: 'The command line is not valid. See `countersign help`.',
  },
  DRIFTED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 1,
    retryable: false,
    sentence:
      'Files and the configuration in effect differ. Propose what the files say with `countersign import`, or correct the files.',
  },
  RELOAD_FAILED: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'A service did not take its new files, and has those of before. What its command said stands above. Correct the value or the template.',
  },
  VALUE_TYPE: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 4,
    retryable: false,
    sentence:
      'A value is not of the type that a service expects, so the service goes on with its default. Correct the value, or the default in the service.',
  },
  CACHE_FAILED: {
    grpc: 'UNAVAILABLE',
    http: 500,
    exit: 8,
    retryable: false,
    sentence:
      'A service cannot keep its configuration on its disk, so it could not start while the cluster is gone. Check the folder, its permissions and its space.',
    runbook: 'a-write-fails',
  },
  VALUES_DOUBTFUL: {
    grpc: 'FAILED_PRECONDITION',
    http: 409,
    exit: 1,
    retryable: false,
    sentence:
      'Values of a configuration file are not such as their keys can have. Correct what the findings name, or add a file that shows them to the known-good ones.',
  },
  CANCELLED: {
    grpc: 'CANCELLED',
    http: 499,
    exit: 130,
    retryable: false,
    sentence: 'The call was cancelled before it ended.',
  },
  INTERNAL: {
    grpc: 'INTERNAL',
    http: 500,
    exit: 70,
    retryable: false,
    sentence: 'Something unexpected happened. The log of the node has the details.',
    runbook: 'a-sentence-of-a-broken-invariant',
  },
} as const satisfies Record<string, ErrorRow>

export type ErrorCode = keyof typeof errorTable

export const errorCodes: readonly ErrorCode[] = Object.keys(errorTable) as ErrorCode[]

export function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(errorTable, text)
}

/** Facts that travel with an error: JSON, shown to people and given to machines as they are. */
export type ErrorDetails = Readonly<Record<string, unknown>>

/** A refusal as data: an expected outcome of the state machine. Never thrown inside pure folders. */
export interface Refusal {
  readonly code: ErrorCode
  /** One sentence with the particulars: which field, which path, who can help. */
  readonly message: string
  readonly details?: ErrorDetails
}

export function refusal(code: ErrorCode, message: string, details?: ErrorDetails): Refusal {
  return details === undefined ? { code, message } : { code, message, details }
}

/** An operating failure, or a refusal on its way out of an adapter. */
export class CountersignError extends Error {
  override readonly name = 'CountersignError'
  readonly code: ErrorCode
  readonly details: ErrorDetails

  constructor(
    code: ErrorCode,
    message: string,
    options: { readonly details?: ErrorDetails; readonly cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    this.details = options.details ?? {}
  }

  /** Normalises anything that was thrown; an unknown value becomes INTERNAL with its cause kept. */
  static from(thrown: unknown): CountersignError {
    if (thrown instanceof CountersignError) return thrown
    const message = thrown instanceof Error ? thrown.message : String(thrown)
    return new CountersignError('INTERNAL', message, { cause: thrown })
  }

  static fromRefusal(refused: Refusal): CountersignError {
    return new CountersignError(
      refused.code,
      refused.message,
      refused.details === undefined ? {} : { details: refused.details },
    )
  }
}
