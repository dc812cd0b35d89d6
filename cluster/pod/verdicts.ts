/** What the chart's hook and its test conclude from the nodes' answers. */

export interface Member {
  readonly id: string
  readonly role: string
  /** host:port. */
  readonly address: string
}

export interface Pod {
  /** Such as countersign-0. The list of pods is in the order of their numbers. */
  readonly name: string
  /** False if the name does not resolve. */
  readonly exists: boolean
  /** Absent if no node answers there. */
  readonly node?: {
    readonly id: string
    readonly isReady: boolean
    readonly members: readonly Member[]
  }
}

const podOf = ({ address }: Member): string => address.replace(/[.:].*/, '')

/** A node that is behind may not know of a new member, so a member counts if any ready node lists it. */
function membersOf(pods: readonly Pod[]): readonly Member[] {
  const listed = pods.flatMap(({ node }) => (node?.isReady === true ? node.members : []))
  return [...new Map(listed.map((member) => [member.id, member])).values()]
}

const runs = (member: Member, pod: Pod | undefined): boolean =>
  pod?.node?.id === member.id && pod.node.isReady

/** Returns why the release must not be upgraded to this number of pods. */
export function upgradeProblems(pods: readonly Pod[], replicas: number): readonly string[] {
  const members = membersOf(pods)
  const kept = pods.slice(0, replicas)
  const ending = pods.slice(replicas)
  if (members.length === 0) {
    return ending
      .filter(({ exists }) => exists)
      .map(({ name }) => `No node is ready, so it is unknown whether ${name} runs a member.`)
  }
  const stopped = members.filter((member) => ending.some(({ name }) => name === podOf(member)))
  if (stopped.length > 0) {
    return stopped.map(
      (member) =>
        `${podOf(member)} would stop, but its node is a member. First have this approved: countersign node remove ${member.id}`,
    )
  }
  // Kubernetes restarts the last pod first, and does not look at the pods before it.
  const voters = members.filter(({ role }) => role === 'voter')
  const numberOf = (member: Member): number => kept.findIndex(({ name }) => name === podOf(member))
  const down = voters.filter((one) => numberOf(one) >= 0 && !runs(one, kept[numberOf(one)]))
  const isSafe =
    voters.length - down.length - 1 > voters.length / 2 ||
    down.every((one) =>
      voters.every((other) => down.includes(other) || numberOf(other) < numberOf(one)),
    )
  if (isSafe) return []
  return down.map(
    (member) =>
      `${member.id} is not ready, so the restart of another node would stop all changes. If it is restarting, wait. Otherwise repair ${podOf(member)} first: kubectl logs ${podOf(member)} --all-containers`,
  )
}

/** Longer than `minReadySeconds` and the `preStop` of a node together. */
const quietMs = 20_000

export interface Sample {
  readonly atMs: number
  readonly pods: readonly Pod[]
}

/**
 * All nodes answer as ready between two steps of an earlier upgrade, also the one that has been told to stop. So this
 * samples until it finds a problem, or until no node has become ready for a while. It returns the last sample.
 */
export async function watchPods(
  sample: () => Promise<Sample>,
  replicas: number,
): Promise<readonly Pod[]> {
  const readyIn = (pods: readonly Pod[]): number => pods.filter(({ node }) => node?.isReady).length
  let { atMs: sinceMs, pods } = await sample()
  while (pods.some(({ exists }) => exists) && upgradeProblems(pods, replicas).length === 0) {
    const next = await sample()
    if (readyIn(next.pods) > readyIn(pods)) sinceMs = next.atMs
    pods = next.pods
    if (next.atMs - sinceMs >= quietMs) break
  }
  return pods
}

/** Says what is known about an upgrade that has no problems. */
export function upgradeOutlook(pods: readonly Pod[]): string {
  const voters = membersOf(pods).filter(({ role }) => role === 'voter').length
  if (voters === 0) return 'No node answers as ready, so the quorum was not checked.'
  return voters < 3
    ? 'With fewer than three voters, changes pause while a node restarts.'
    : 'The upgrade keeps the quorum.'
}

/** Returns what keeps these pods from being a healthy cluster. */
export function testProblems(pods: readonly Pod[], replicas: number): readonly string[] {
  const members = membersOf(pods)
  const idle = pods.slice(0, replicas).filter(({ node }) => node?.isReady !== true)
  const gone = pods.slice(replicas).filter(({ name }) => members.some((one) => podOf(one) === name))
  return [
    ...idle.map(
      ({ name }) =>
        `${name} has no node that is ready. Read: kubectl logs ${name} --all-containers`,
    ),
    ...gone.map(
      ({ name }) => `A member has the address of ${name}, which the release does not run.`,
    ),
  ]
}
