/** Refuses two linked changes before either is proposed, if the nodes would not carry them through. */
import { badInput } from '../../base/failures.js'
import { deploymentPath, shortDigest } from '../../domain/deployments/index.js'
import { readCurrent, type CountersignClient } from '../../client/api/index.js'
import type { GateSubject } from './subject.js'

export async function refuseUntriedImages(
  client: CountersignClient,
  first: GateSubject,
  second: GateSubject,
): Promise<void> {
  const tried = new Set(first.images.map(({ digest }) => digest))
  const others = second.images.filter(({ digest }) => !tried.has(digest))
  if (others.length === 0) return
  const { entries } = await readCurrent(client, others.map(deploymentPath))
  const image = others.find((one) => !entries.has(deploymentPath(one)))
  if (image === undefined) return
  const { artifact, digest, target } = image
  throw badInput(
    `The release for ${target} runs ${artifact} (${shortDigest(digest)}), and that for ${first.target} does not.`,
    `Render both with the same images, or have this one approved first: countersign gate ${artifact}@${digest} --for ${target}`,
  )
}
