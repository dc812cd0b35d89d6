/** Limits of invitations and of the mailbox in which each node keeps their requests. See docs/reference/limits.md#invitations. */
export const invitationLimits = {
  /** How long an invitation is valid. Exceeded: `BODY_INVALID`. */
  lifeMsMax: 7 * 86_400_000,
  /** Groups of an invitation. Exceeded: `BODY_INVALID`. */
  groupsMax: 16,
  /** Environments of a service in one invitation. Exceeded: `USAGE`. */
  environmentsMax: 8,
  /** One request, and its invitation. Exceeded: `TOO_LARGE`. Unlisted. */
  requestBytesMax: 16 * 1024,
  /** Different requests with one invitation. Exceeded: `QUOTA_EXCEEDED`. */
  // Two already show a conflict. The third leaves room for the true holder after two wrong ones.
  requestsPerInvitationMax: 3,
  /** Invitations of one person whose requests wait on a node. Exceeded: `QUOTA_EXCEEDED`. */
  invitationsPerInviterMax: 20,
  /** Unexpired invitations of one key that a node remembers, and as many withdrawals. Exceeded: `QUOTA_EXCEEDED`. */
  recordsPerKeyMax: 100,
  /** Requests to join of one login. Exceeded: the oldest is dropped. */
  requestsPerLoginMax: 3,
  /** Requests to join by login that wait on a node. Exceeded: `QUOTA_EXCEEDED`. */
  loginRequestsMax: 1000,
  /** Requests in one list. Exceeded: later ones are left out. */
  listedMax: 200,
} as const
