/** Marks a unit whose program is still within its time to start, with how its health check has failed. No rollout depends on it. */
export const unreadyLabel = 'countersign/unready'
