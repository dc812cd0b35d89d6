/**
 * The table of stable error codes. Codes are API: they are never renamed or reused, and retired ones stay listed. A
 * test keeps docs/reference/errors.md in step with this table.
 *
 * gRPC statuses are given by name, so that this file imports nothing. Each adapter maps them to its library.
 */
type GrpcStatusName =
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

export const exitCodes = {
  0: 'done',
  1: 'check, drift, verify-artifact or status --check found something',
  2: 'wrong usage or input',
  3: 'malformed message',
  4: 'refused by the state of the cluster',
  5: 'not authenticated or not allowed',
  6: 'not found',
  7: 'limit reached',
  8: 'not available now, try again',
  9: 'evidence of damage or of a fork',
  10: 'cannot be verified: evidence is missing',
  11: 'an audit log contradicts itself or an earlier checkpoint',
  12: 'a deployment was rejected or withdrawn',
  13: 'a deployment was not approved in time, or its approval is too old',
  14: 'the change of a deployment is stale',
  15: 'a deployment is not decided yet',
  16: 'the approval of a deployment was revoked',
  17: 'the change that was waited for was rolled back',
  18: 'the change or rollback that was waited for has not reached all replicas',
  19: 'a release was superseded by a later one, or rolled back',
  70: 'internal error',
  74: 'the output cannot be written',
  130: 'cancelled',
} as const

interface ErrorRow {
  readonly grpc: GrpcStatusName
  readonly http: number
  readonly exit: keyof typeof exitCodes
  /** The same request may be sent again, without a person having to sign again. */
  readonly retryable: boolean
  /**
   * One sentence on what is wrong, then what to do. The command line prints all but the first sentence as the next
   * step, so that part must make sense alone. This text is never recorded and may be reworded.
   */
  readonly sentence: string
  /** An anchor in docs/operating/runbook.md. Every error that can stop a node (HTTP status 500 or 507) has one. */
  readonly runbook?: string
  /** The code is unused, so docs/reference/errors.md omits it. It stays listed so that it is never reused. */
  readonly isReserved?: true
}

type Statuses = Pick<ErrorRow, 'grpc' | 'http' | 'exit' | 'retryable'>

/** Returns a function that makes rows with these statuses. A row names only the fields in which it differs. */
function kind(statuses: Statuses): (sentence: string, own?: Partial<ErrorRow>) => ErrorRow {
  return (sentence, own) => ({ ...statuses, sentence, ...own })
}

const wrongInput = kind({ grpc: 'INVALID_ARGUMENT', http: 400, exit: 2, retryable: false })
const malformed = kind({ grpc: 'INVALID_ARGUMENT', http: 400, exit: 3, retryable: false })
/** The request is well formed, but the current state does not allow it. */
const conflict = kind({ grpc: 'FAILED_PRECONDITION', http: 409, exit: 4, retryable: false })
const alreadyExists = kind({ grpc: 'ALREADY_EXISTS', http: 409, exit: 4, retryable: false })
const unauthenticated = kind({ grpc: 'UNAUTHENTICATED', http: 401, exit: 5, retryable: false })
const forbidden = kind({ grpc: 'PERMISSION_DENIED', http: 403, exit: 5, retryable: false })
const notFound = kind({ grpc: 'NOT_FOUND', http: 404, exit: 6, retryable: false })
const exhausted = kind({ grpc: 'RESOURCE_EXHAUSTED', http: 429, exit: 7, retryable: false })
const unavailable = kind({ grpc: 'UNAVAILABLE', http: 503, exit: 8, retryable: true })
/** A process lacks something that it needs, such as its data directory or its key. */
const cannotRun = kind({ grpc: 'FAILED_PRECONDITION', http: 500, exit: 4, retryable: false })
/** Stored or replicated data is damaged, or there are two histories. */
const damaged = kind({ grpc: 'DATA_LOSS', http: 500, exit: 9, retryable: false })
/** A proof, a log or an export was checked, and is wrong. */
const disproved = kind({ grpc: 'DATA_LOSS', http: 422, exit: 9, retryable: false })
/** Evidence is missing, so the check has no result. */
const undecided = kind({ grpc: 'FAILED_PRECONDITION', http: 409, exit: 10, retryable: false })

const rows = {
  NON_CANONICAL: malformed(
    'The signed body is not canonical JSON (RFC 8785). Encode it canonically and sign again.',
  ),
  BAD_TYPE: malformed(
    'The payload type is unknown, or wrong for this call. Use the type of this message (docs/reference/signing.md).',
  ),
  VALUE_NOT_CANONICAL: malformed(
    'A value is not valid I-JSON. Keep numbers within 2^53-1 and nesting within 32 levels. Remove duplicate names and lone surrogates.',
  ),
  TOO_LARGE: malformed(
    'The message exceeds a limit. Make it smaller, or split the change. See docs/reference/limits.md.',
    { http: 413 },
  ),
  BODY_INVALID: malformed(
    'A field is missing, unknown or out of range. Correct the field and try again.',
  ),
  KIND_MISMATCH: malformed(
    'The paths do not match the kind of the change. Propose one change for each kind.',
  ),
  WRONG_CLUSTER: malformed(
    'The message was signed for another cluster. Sign it with the id of this cluster.',
  ),
  FEATURE_LEVEL: conflict(
    'This needs a higher feature level than the cluster has. Upgrade all nodes before you raise it (docs/operating/upgrading.md#upgrade-a-cluster). `countersign status` shows the command.',
  ),
  LEVEL_UNSUPPORTED: conflict(
    'Some nodes may not support this feature level. Upgrade and start those that are named, or remove them. Then try again.',
  ),
  UNKNOWN_KEY: unauthenticated(
    'The signing key is not registered in this cluster. Ask for its registration with `countersign key request`.',
  ),
  KEY_REVOKED: unauthenticated('The signing key has been revoked. Sign with an active key.'),
  KEY_PENDING: unauthenticated(
    'The key has not acknowledged the log yet. Run `countersign key ack` with it.',
  ),
  KEY_TOO_NEW: unauthenticated(
    'The key is too new to approve this change. Ask somebody else to approve, or have the change proposed again after the cool-off.',
  ),
  KEY_NOT_DEVICE_BOUND: forbidden(
    'The policy counts only approvals with a key that cannot be copied. Approve with a security key or a device-bound passkey.',
  ),
  KEY_COUNTER: unauthenticated(
    'The counter of the passkey or security key did not rise. If you signed two messages at once, sign this one again. Otherwise the key may have been copied: have it revoked.',
  ),
  KEY_USE: unauthenticated('The key is not registered for this action. Sign with a key that is.'),
  BAD_SIGNATURE: unauthenticated(
    'The signature does not match the message. Sign exactly the bytes that you send.',
  ),
  PERSON_INACTIVE: forbidden('The person is suspended or removed. Ask somebody else to do this.'),
  NOT_IN_GROUP: forbidden(
    'The person is not in a group that may do this. Ask somebody who is: `countersign people` lists the groups.',
  ),
  SELF_APPROVAL: forbidden(
    'The author or sponsor of a change cannot approve it, nor can the person who started its job. Ask somebody else.',
  ),
  AGENT_CANNOT_APPROVE: forbidden(
    'Pipelines, AI agents and services cannot approve. Ask a human approver.',
  ),
  NOT_AN_AUTHOR: forbidden(
    'Only its authors can revise or withdraw a change, and not if it takes away their own rights. Reject it, or propose your own version with `countersign propose --like`.',
  ),
  AUTHOR_NOT_ALLOWED: forbidden(
    'No rule lets this author propose changes to this path. See who may with `countersign policy show`.',
  ),
  UNKNOWN_CHANGE: notFound('There is no such change. Check the id with `countersign changes`.'),
  UNKNOWN_PATH: notFound('Nothing is set at this path. Check it with `countersign list`.'),
  UNKNOWN_SIGNAL: notFound(
    'There is no such metric or source. Check the names with `countersign signal list` and `countersign signal show`.',
  ),
  UNKNOWN_INCIDENT: notFound(
    'This change was not blamed or rolled back. List the incidents with `countersign incident list`.',
  ),
  UNKNOWN_SERVICE: notFound(
    'No service has this name. List the services with `countersign services`.',
  ),
  NOT_A_POSTER: forbidden(
    'This service may not post samples to this source. Add it to `posters` of the source, or post as a service that is listed there.',
  ),
  REPORT_UNSIGNED: conflict(
    'This server has no key with which to relay a plain report. Sign the report, or send it to a node that has a detector key.',
  ),
  REPORT_UNTIMELY: conflict(
    'The time of the report is too far from that of the server. Check the clock of the machine that signed it.',
  ),
  REPORT_REPLAYED: conflict(
    'This source has sent a later report. Give each process its own `source`, and let `at` rise.',
  ),
  TOO_MANY_UNITS: exhausted(
    'The server has no room for more replicas of this signer. Give replicas names that last, and report `left` when one ends.',
  ),
  NOT_A_CHECKER: forbidden(
    'No rule asks this service for this check of this change. Compare both names with `checks` in `countersign policy show`.',
  ),
  TOKEN_UNKNOWN: unauthenticated(
    'The bearer token does not match any source on this node. Compare it with `signals` in the configuration of the node.',
  ),
  TOKEN_NEEDED: unauthenticated(
    'Reading this requires authentication. Add `--as NAME`, or send a token (docs/operating/read-access.md).',
  ),
  TOKEN_REFUSED: unauthenticated(
    'The read token is not valid. Make a new one with an active key, for this cluster and this server.',
  ),
  NOT_A_READER: forbidden(
    'You do not have read access to this. Ask somebody who can change policies to add you under /sys/readers/.',
  ),
  REPLAYED: alreadyExists(
    'This message or its sequence number was already used. Sign a new message, with the next sequence number if it has one.',
  ),
  WRONG_REVISION: conflict(
    'The change has a newer revision. Review it with `countersign show` and decide again.',
  ),
  CONTENT_MISMATCH: conflict(
    'The content is not that of the current revision. Review the change again with `countersign show`.',
  ),
  RULES_CHANGED: conflict(
    'The rules for this change have changed. Review the change and sign again.',
  ),
  RISK_CHANGED: conflict(
    'The change has a new risk report. Run the command again: it shows the report before you sign.',
  ),
  SEEN_TOO_OLD: conflict('The pinned log head is no longer kept. Refresh and sign again.', {
    isReserved: true,
  }),
  SEEN_UNKNOWN: conflict(
    'The field `seen` is not accepted. Read the change again and sign its `challenge`, or the genesis head if it has none (docs/reference/signing.md).',
  ),
  STALE_BASE: conflict(
    'Somebody changed one of the paths first. Propose it again on the current values. A change that was closed for this can be copied: `countersign propose --like CHANGE`.',
  ),
  ORIGIN_INVALID: conflict(
    'The proof from the other cluster does not match this change. Compare /sys/federation/NAME with the nodes and people of that cluster, or propose the change without `origin`.',
  ),
  ORIGIN_STALE: conflict(
    'The change was rolled back in the other cluster, a later one is already here, or the proof is too old. Check it with `countersign federation status`, and get a new receipt.',
  ),
  ORIGIN_TOO_EARLY: conflict(
    'The change has not been active in the other cluster for long enough. Wait, or propose it without `origin`.',
  ),
  NOTHING_TO_DELETE: conflict(
    'The change deletes a path that does not exist. Check the path with `countersign list`, or leave it out.',
  ),
  NODE_ID_USED: alreadyExists(
    'The node id was used before. Choose a new id: `countersign node add NEW` or `countersign node replace OLD --with NEW`.',
  ),
  NODE_IDENTITY: conflict(
    'The incarnation and keys of a node cannot be changed or reused. Replace the node: `countersign node replace OLD --with NEW`.',
  ),
  NODE_KEY_USED: conflict(
    'The key belongs to a person or to another node. Make new keys: `countersign node add`.',
  ),
  VOTERS_UNSAFE: conflict(
    'The new set of voters is not safe. Keep 1 to 9 voters, with a majority of existing nodes. Add new nodes as learners first.',
  ),
  ASSERT_FAILED: conflict(
    'Somebody changed a path that this change relies on. Check its current value, then propose again.',
  ),
  SECRET_MISSING: conflict(
    'The change comes from another cluster, whose secrets are not carried. Add your own with `countersign revise CHANGE --seal PATH=FILE`.',
  ),
  DEP_NOT_READY: conflict('A change that this one depends on is not active yet. Wait for it.'),
  CHECK_PENDING: conflict(
    'A check that the rules require has no current result. Wait for it, or see whether its service is running.',
  ),
  CHECK_FAILED: conflict(
    'A check that the rules require has failed. Read why with `countersign show`, then revise the change or have the check run again.',
  ),
  STAGES_REQUIRED: conflict(
    'The rules require a more careful rollout. Propose or revise the change as the message says.',
  ),
  SECRET_NOT_SEALED: conflict(
    'Nothing was recorded. Seal the secret: `import --seal-secrets <service>`, or `propose --seal <path> --for <service>`. A new service needs `countersign invite` first. If it is no secret, add `--not-secret <path>`, or the line `Not a secret: <path>` to the reason. Approvers see that.',
  ),
  TICKET_REQUIRED: conflict(
    'The rules require a ticket. Propose or revise the change with `--ticket <URL>`. If no ticket fits all its rules, split the change.',
  ),
  NOT_PROMOTED: conflict(
    'The rules require that the value has been in force under another prefix first. Set it there, and wait for that time.',
  ),
  READERS_DIFFER: conflict(
    'All paths of a change, and those that its layouts name, must have the same readers. Propose a new change for each set of readers, as `import` does.',
  ),
  SPLITS_CHANGE: conflict(
    'The restriction or scope would leave somebody with only a part of an earlier change. Write its values again with `propose --rewrite`, and then try again.',
  ),
  OVERLAPS_BAKE: conflict(
    'An earlier change to the same path is still in its bake time. Wait until that is over.',
  ),
  ROLLBACK_CONFLICT: conflict(
    'The old values cannot be restored, usually because of a later change. Propose a new change with the values that you want.',
  ),
  DEPENDED_ON: conflict(
    'An active change depends on this one. Roll that back first, or propose this rollback with `--propose`.',
  ),
  GRANT_USED: conflict(
    'The change was already rolled back. Propose a new change with the values that you want.',
  ),
  NO_GRANT: conflict(
    'A rollback of this change needs new approvals. Propose it: `countersign rollback CHANGE --propose`.',
  ),
  NOT_COVERED: conflict(
    'No standing approval covers this. `countersign allow` lists what is covered. Anything else needs the usual approvals.',
  ),
  SUSPENDED: conflict(
    'The standing approval is not in force. Renew it with `countersign allow NAME --renew`, or get the usual approvals.',
  ),
  ENDED: conflict(
    'The change was temporary, and has ended. Propose it again if you still need it.',
  ),
  NO_AUTOPILOT: conflict(
    'No autopilot allows the nodes to do this. See `countersign autopilot show` for how to set one.',
  ),
  NODE_NEEDED: conflict(
    'Without this node, the healthy voters would not be a majority. Repair or add another node first.',
  ),
  ACTION_HELD: conflict(
    'The autopilot does not take this action, because it failed last time or is untested. Find the cause, then set the autopilot again.',
  ),
  EPOCH_ENDED: conflict(
    'This is from before the cluster was restored. Check the current values, then do it again (docs/operating/backup.md).',
  ),
  OLD_CLUSTER_ANSWERS: conflict(
    'A node of the old cluster is still running. Stop it before you restore, or two clusters will have the same id (docs/operating/backup.md).',
  ),
  SEAL_MISFIT: malformed(
    'A sealed value does not match its path or its key reference. Seal it again with `--seal`, for this path and these services.',
  ),
  RECIPIENT_CHANGED: conflict(
    'The value is not sealed for the current recipient of the service. Seal it again, for the recipient under /sys/services/.',
  ),
  CANNOT_OPEN: forbidden(
    'No identity given can decrypt the sealed value. Use the identity file of a service that it is sealed for, or have it sealed again.',
  ),
  SCHEMA_INVALID: conflict('A value does not match its schema. Correct the value.'),
  POLICY_BELOW_FLOOR: conflict(
    'A rule requires fewer approvals than the minimum of the cluster. Raise the `count` in that rule. The minimum is permanent: one approval is enough only on the paths that `init --low-risk` named, which `countersign genesis` shows, and only in a rule that lets no agent propose.',
  ),
  POLICY_UNSATISFIABLE: conflict(
    'Too few people could approve under this policy. Change the rule, or add people to its groups: `countersign person groups` does that, and creates a group.',
  ),
  WOULD_STRAND_QUORUM: conflict(
    'After this change, too few people could approve under a rule. Add a replacement for the person or key, first or in the same change.',
  ),
  OUTSIDE_WINDOW: conflict(
    'The change may not be activated at this time. Wait for its window, schedule or delay: `countersign show` has the time.',
  ),
  FROZEN: conflict('A path of this change is frozen. Wait until the freeze ends.'),
  HELD: conflict(
    'The next stage of the change is on hold. Run `countersign show` to see what it waits for.',
  ),
  EXPIRED: conflict('A deadline has passed. Sign again, or propose again.'),
  NOT_OPEN: conflict('The change is closed. Propose a new one.'),
  TRANSFER_FAILED: unavailable(
    'The leadership transfer timed out. Check `countersign status` and try again.',
  ),
  NOT_APPROVED: conflict(
    'The change needs more approvals. Run `countersign show` to see who can approve.',
  ),
  NOT_ACTIVE: conflict(
    'The change was never active, so it has no receipt and cannot be rolled back. Check its state with `countersign show`.',
  ),
  NOTHING_TO_RATIFY: conflict(
    'Only an active emergency change can be ratified, and only once. Run `countersign status` to see which ones wait for it.',
  ),
  UNRATIFIED: conflict(
    'An emergency change was not ratified in time. If it is still active, ratify it, or roll it back with `countersign rollback CHANGE --propose`.',
  ),
  TRANSITION_NOT_ALLOWED: conflict(
    'This is not possible in the current state of the change or key. Check it with `countersign show` or `countersign people`.',
  ),
  RATE_LIMITED: exhausted('Too many requests. Wait, then try again.', { retryable: true }),
  QUOTA_EXCEEDED: exhausted('A quota is used up. Withdraw open changes, or wait.'),
  BUSY: exhausted('The node is overloaded and wrote nothing. Try again in a moment.', {
    retryable: true,
  }),
  SLOW_WATCHER: exhausted(
    'The watcher read too slowly and was disconnected. Resume after the last index that you received.',
    { retryable: true },
  ),
  FORK_EVIDENCE: damaged(
    'The pinned log head is not in this log: somebody has shown two histories. Stop and investigate.',
    { isReserved: true },
  ),
  TRUST_POLICY_INVALID: wrongInput(
    'The file is not a valid trust policy (C2SP tlog-policy). Correct it; the format is in docs/reference/receipts.md#trust-policy.',
  ),
  PROOF_MALFORMED: malformed(
    'The file is not a receipt or a proof (C2SP tlog-proof). Ask the sender for a new copy.',
  ),
  EXPORT_ALTERED: disproved(
    'Lines of this export are missing or were altered. Export the log again, and find out who can write to the file.',
  ),
  REPLAY_DIFFERS: disproved(
    'The audit log breaks the rules of its cluster at this leaf. Keep the log, and compare it with the log of every node.',
  ),
  REPLAY_UNDECIDED: undecided(
    'Data that the leaf refers to is missing, so the replay cannot continue. Replay from a node or a mirror that has it.',
  ),
  PROOF_INVALID: disproved(
    'The proof is not valid. Do not rely on it. Keep it, and find out who made it.',
  ),
  PROOF_UNDECIDED: undecided(
    'The proof cannot be verified, because evidence is missing. Get the missing leaf, trust policy or cosignatures. Do not rely on it until then.',
  ),
  ASK_A_NODE: conflict(
    'An edge cannot tell whether its values are the latest. Read with `--local` (`local` in the API), or ask a node.',
  ),
  UNPROVEN: undecided(
    'No node sent a valid receipt for its answer, so the answer was ignored. Keep your current values, and check the nodes. The reason is in `details.finding`.',
  ),
  CHECKPOINT_MALFORMED: malformed(
    'This is not a checkpoint (C2SP tlog-checkpoint). Check the address: a log serves its checkpoint at `<url>/checkpoint`.',
  ),
  CHECKPOINT_INVALID: disproved(
    'The checkpoint has a bad signature from a trusted key, or belongs to another log. Do not rely on it. Keep it, and contact the operator of the log.',
  ),
  CHECKPOINT_UNDECIDED: undecided(
    'The trust policy does not list this log, or the checkpoint lacks cosignatures. Wait for the witnesses, or correct the trust policy. Do not rely on the checkpoint until then.',
  ),
  LOG_CONTRADICTED: disproved(
    'The log contradicts an earlier checkpoint or its own entries. Keep the mirror and the evidence file unchanged. Share the evidence with others who follow this log.',
    { exit: 11 },
  ),
  HISTORY_CONTRADICTED: damaged(
    'A witness has cosigned a history that this cluster does not have. The cluster was reset to an older state, or shows two histories. Stop all changes. Keep every data directory and the evidence in `/status`. Then find out which history is correct.',
    { runbook: 'a-witness-contradicts-the-cluster' },
  ),
  LOG_UNAVAILABLE: unavailable(
    'The log did not answer properly, so nothing was checked. Check the address and the network, and try again.',
  ),
  TILES_DAMAGED: damaged(
    'Stored tiles or entries of a log are missing, or do not match its checkpoint. Keep the folder, and mirror the log again into a new one.',
    { runbook: 'the-audit-log-is-damaged-or-incomplete' },
  ),
  NOT_CERTIFIED: notFound(
    'Too few nodes have cosigned this part of the audit log so far. Try again in a moment, and check `countersign status` for missing nodes.',
    { retryable: true },
  ),
  UNKNOWN_TILE: notFound(
    'This node does not have that tile, bundle or part of the audit log. Ask for one that a certified checkpoint covers, or ask another node. Entries before `entriesFrom` have been deleted.',
  ),
  RAFT_SAFETY_VIOLATION: damaged(
    'The node stopped because it was about to lose a committed entry. Either this node was altered, or the others run on older copies of their disks. Delete nothing until you know which.',
    { runbook: 'two-histories' },
  ),
  MEMBER_SET_BACK: damaged(
    'A node runs on an older copy of its disk, so it has lost entries and may have forgotten its votes. Replace it with `countersign node replace OLD --with NEW`, then stop it.',
    { runbook: 'a-node-runs-on-an-older-disk' },
  ),
  NOT_LEADER: unavailable('This node is not the leader. Ask the leader, or try another node.'),
  NODE_ISOLATED: unavailable(
    'This node is isolated or removed, and does not serve clients. Ask another node. Run `countersign status` to see the reason.',
  ),
  NO_QUORUM: unavailable(
    'No majority of the nodes answers. Start the missing nodes, then try again. To read the last known values, add `--local`. A write that was already sent may still be committed.',
  ),
  UNKNOWN_OUTCOME: unavailable(
    'The answer was lost, so the message may or may not be committed. Check with `countersign show`, or send the same signed message again: it is applied only once.',
  ),
  UNCERTIFIED: unavailable('No majority of nodes has cosigned this yet. Try again.', {
    isReserved: true,
  }),
  UNWITNESSED: unavailable(
    'No witness has cosigned this yet. Try again later, or ask for the level `certified`.',
  ),
  NODE_STOPPING: unavailable('The node is shutting down. Try another node.'),
  NODE_STARTING: unavailable(
    'The node has not caught up yet. Try again in a moment, or try another node.',
  ),
  NODES_ENDED: unavailable(
    'All local nodes have exited. Find the cause in their logs, fix it, and start them again.',
    { retryable: false },
  ),
  UNREACHABLE: unavailable(
    'No node answered. Start the nodes with `countersign up` in their folder. If they are running, check the addresses. If all have moved, delete cluster.json and join with a new line from `countersign invite --read-only`.',
  ),
  CERTIFICATE_MISFIT: unauthenticated(
    'The TLS certificate of the node is not accepted. Check that `--dir` has the `ca.pem` of this cluster, and that the address is a client address. If the certificate has expired, run `countersign certificate renew`.',
    { http: 502 },
  ),
  COMPACTED: {
    grpc: 'OUT_OF_RANGE',
    http: 410,
    exit: 6,
    retryable: false,
    sentence: 'This index is no longer kept. List the current values, then watch from their index.',
  },
  MALFORMED_REQUEST: wrongInput(
    'The request cannot be decoded. Check the client against proto/countersign/v1.',
  ),
  LOGIN_REFUSED: forbidden(
    'The login was not accepted. The message says why (docs/operating/login.md#if-a-login-fails).',
  ),
  PROVIDER_UNAVAILABLE: unavailable(
    'The login provider did not answer. Try again later, or work with your key.',
  ),
  CALLER_REFUSED: forbidden(
    'This port does not accept requests from this caller. Call from the same machine without a proxy, or have the operator set `http.config` or `http.messages` (docs/reference/configuration.md).',
  ),
  TLS_NEEDED: forbidden(
    "A private cluster takes no token and gives no value over plain HTTP from another machine. Use https on the same port, and trust the cluster's `ca.pem` (docs/operating/read-access.md#tls).",
  ),
  UNKNOWN_ROUTE: notFound(
    'The status port has no such route. Use one of the routes in the answer.',
  ),
  PEER_REFUSED: forbidden(
    'The identity of a peer could not be verified. Check its cluster id, node id, incarnation and certificate.',
  ),
  FETCH_GONE: notFound(
    'The peer does not have the requested data. Ask another peer, or ask for newer data.',
    { retryable: true },
  ),
  NODE_REMOVED: conflict(
    'This node was removed from the cluster. Stop it. To use the machine again, add a node with a new id.',
    { http: 410, runbook: 'a-node-was-removed' },
  ),
  NODE_COPIED: conflict(
    'Two processes run as the same node, because its folder or machine was copied. The newer process stops. Keep one copy, and never start the other again.',
    { runbook: 'a-node-runs-twice' },
  ),
  CONFIG_INVALID: cannotRun(
    'The configuration is not valid. Correct the key; docs/reference/configuration.md lists all keys.',
    { exit: 2, runbook: 'a-node-does-not-start' },
  ),
  NO_IDENTITY: cannotRun(
    'The data directory has no node identity. Mount the right directory. If the disk is lost, replace the node: `countersign node replace OLD --with NEW`. Use `countersign init` only for a new cluster.',
    { runbook: 'a-node-does-not-start' },
  ),
  IDENTITY_MISMATCH: cannotRun(
    'The data directory belongs to another node, incarnation or cluster. Point the node at its own directory.',
    { runbook: 'a-node-does-not-start' },
  ),
  FETCHED_DAMAGED: damaged(
    'Data from a peer does not match its digest. The node discards it and asks another peer.',
    { retryable: true, runbook: 'a-peer-sends-damaged-data' },
  ),
  SNAPSHOT_REFUSED: damaged(
    'A peer sent a snapshot that the cluster has not certified. The node discards it and asks another peer. Check the peer that sent it.',
    { retryable: true, runbook: 'a-peer-sends-damaged-data' },
  ),
  SNAPSHOT_UNCERTIFIED: unavailable(
    'The snapshot of a peer cannot be verified yet. The node will fetch it again. Check that the other nodes follow the leader and cosign the audit log.',
  ),
  GUARD_LOST: damaged(
    'The node has lost the record of its votes, so it cannot rejoin under this identity. Replace it: `countersign node replace OLD --with NEW`.',
    { runbook: 'a-store-is-damaged' },
  ),
  DIVERGED: damaged(
    'The audit log of this node differs from that of the majority. Either this node was altered, or the others run on older copies of their disks. Delete nothing until you know which.',
    { runbook: 'a-node-has-diverged' },
  ),
  WITNESS_STATE_LOST: damaged(
    'The witness has lost the record of what it cosigned, so it could sign a second history. Give it back its current state, never an older copy. If that is lost, create a witness with a new key: `countersign witness init`.',
    { runbook: 'a-witness-has-lost-its-state' },
  ),
  STORE_DAMAGED: damaged(
    'A stored record is damaged, so the node does not start. Keep the data directory. The other nodes still have the log.',
    { runbook: 'a-store-is-damaged' },
  ),
  STORE_LOCKED: cannotRun('Another process has the data directory open. Stop that process first.', {
    runbook: 'the-data-directory-is-locked',
  }),
  FILE_LIMIT: exhausted(
    'The limit on open files is too low. Raise it (`ulimit -Hn`, or `LimitNOFILE` in systemd), then start again.',
    { http: 500, runbook: 'the-open-file-limit-is-too-low' },
  ),
  STORE_FAILED: unavailable(
    'The system refused to read, write or lock a file, so the process stops. Correct the cause that the message names, then start it again.',
    { http: 500, retryable: false, runbook: 'a-read-or-write-fails' },
  ),
  DISK_FULL: exhausted('The disk is full. Free space, then start the node again.', {
    http: 507,
    runbook: 'the-disk-is-full',
  }),
  VERSION_UNKNOWN: cannotRun(
    'The log was written by a newer build. Upgrade this node or command to that build.',
    { runbook: 'a-node-does-not-start' },
  ),
  ALREADY_INITIALISED: alreadyExists(
    'This directory already has cluster files. Choose another directory.',
  ),
  GENESIS_INVALID: cannotRun('The genesis document is not valid. Correct it and try again.', {
    runbook: 'a-node-does-not-start',
  }),
  KEY_FILE: cannotRun('The key file cannot be used. Check its path, mode (0600) and passphrase.', {
    runbook: 'a-node-does-not-start',
  }),
  SSH_AGENT: cannotRun(
    'The ssh-agent is missing, lacks the key, or did not sign. Check it with `ssh-add -l`.',
    { runbook: 'the-ssh-agent-does-not-sign' },
  ),
  INPUT_INVALID: wrongInput('The input is not valid. Correct it and try again.'),
  OUTPUT_FAILED: conflict(
    'The output cannot be written. Free space on the disk, or send the output elsewhere. The command may have taken effect: check that before you run it again.',
    { exit: 74 },
  ),
  USAGE: wrongInput('The command line is not valid. See `countersign help`.'),
  DRIFTED: conflict(
    'The files differ from the active configuration. Propose their values with `countersign import` (with --prune to delete paths), or update the files with `countersign pull`.',
    { exit: 1 },
  ),
  EDIT_CONFLICT: conflict(
    'A setting differs between the file and the cluster, and it is not clear which value counts. Choose with --use-file or --use-cluster. If the file is a policy that has changed since it was printed, print it again.',
  ),
  SECRET_NOT_COMPARED: conflict(
    'A secret in the file cannot be compared with its sealed value here. Add --identity with the identity file of the service, or --as with the key that imported it. If it was sealed in another way or by an older version, seal the value of the file once with `import --use-file NAME`.',
  ),
  FORGE_REFUSED: forbidden(
    'GitHub, GitLab or Gitea refused a call about a pull request. Check the token of the job and its rights (docs/guides/pull-requests.md).',
  ),
  FORGE_UNAVAILABLE: unavailable(
    'GitHub, GitLab or Gitea did not answer, or is overloaded. Run the job again.',
  ),
  DEPLOYMENT_REJECTED: conflict(
    'Somebody rejected this digest for this target. Deploy another build, or ask again with `countersign gate --again`.',
    { exit: 12 },
  ),
  DEPLOYMENT_WITHDRAWN: conflict(
    'Somebody withdrew the change for this digest and target. Deploy another build, or ask again with `countersign gate --again`.',
    { exit: 12 },
  ),
  DEPLOYMENT_EXPIRED: conflict(
    'The change for this deployment expired. Run the job again: it proposes a new one.',
    { exit: 13 },
  ),
  DEPLOYMENT_STALE: conflict(
    'The change for this deployment is stale, was voided, or was revised to something else. Run the job again: it proposes a new one.',
    { exit: 14 },
  ),
  DEPLOYMENT_PENDING: conflict(
    'The change for this deployment is still open. Run the job again: it goes on with the same change.',
    { exit: 15, retryable: true },
  ),
  DEPLOYMENT_UNANSWERED: unavailable(
    'The cluster gave the gate no answer, or no receipt, in time. Check it with `countersign status`. Running the job again is safe.',
  ),
  DEPLOYMENT_REVOKED: conflict(
    'The approval of this digest for this target was revoked. Deploy another build, or ask again with `countersign gate --again`.',
    { exit: 16 },
  ),
  DEPLOYMENT_SUPERSEDED: conflict(
    'A newer version replaced this one, or the release was rolled back. Do not apply it. To go back to it, ask with `countersign gate --again`.',
    { exit: 19 },
  ),
  DEPLOYMENT_NOT_APPROVED: conflict(
    'The receipt does not approve this digest for this target. Check the artifact, the target and the receipt. Do not deploy it.',
    { exit: 1 },
  ),
  APPROVAL_TOO_OLD: conflict(
    'The approval is older than the age limit. Ask for a fresh approval with `countersign gate --max-age`, and use its receipt.',
    { exit: 13 },
  ),
  CHANGE_ROLLED_BACK: conflict(
    'The change that `--wait` followed was rolled back. See why with `countersign incident show CHANGE`.',
    { exit: 17 },
  ),
  NOT_LIVE: conflict(
    'The time of `--wait` is over, and no replica reports or some do not run the values. See which with `countersign show`.',
    { exit: 18, retryable: true },
  ),
  RELOAD_FAILED: conflict(
    'A service did not load its new files. Read the output of its command above, then correct the value or the template.',
  ),
  ROLLOUT_FAILED: conflict(
    'Kubernetes refused a release, or its workloads did not become ready. A part of it may be applied. Remove the cause that the message names, or roll the change back.',
  ),
  VALUE_TYPE: conflict(
    'A value does not have the type that a service expects, so the service uses its default. Correct the value, or the default in the service.',
  ),
  VALUES_REFUSED: conflict(
    'The `validate` function of a service, or the check of its file agent, has refused new values. The service keeps its last good ones, or cannot start if it has none. Roll the change back, or correct the value.',
  ),
  VALUES_REVERTED: conflict(
    'A service lost the cluster right after it applied a change, and went back to the values before it. Check whether the change cuts the connection; if so, roll it back.',
  ),
  CACHE_FAILED: unavailable(
    'A service cannot write its cache, so it could not start while the cluster is down. Check the folder, its permissions and its free space.',
    { http: 500, retryable: false, runbook: 'a-read-or-write-fails' },
  ),
  VALUES_DOUBTFUL: conflict(
    'Some values in a configuration file look wrong. Correct them. If a value is right, add a file that has it to the known-good files.',
    { exit: 1 },
  ),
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
    runbook: 'a-node-crashes-on-an-invariant',
  },
} satisfies Record<string, ErrorRow>

export type ErrorCode = keyof typeof rows

export const errorTable: Readonly<Record<ErrorCode, ErrorRow>> = rows

export const errorCodes: readonly ErrorCode[] = Object.keys(errorTable) as ErrorCode[]

export function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(errorTable, text)
}
