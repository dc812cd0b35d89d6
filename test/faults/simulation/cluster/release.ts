/**
 * A rolling upgrade. While the nodes are upgraded one by one, an operator keeps proposing the new feature level. It is
 * activated once every member has reported a build that supports it, which a node that is down cannot do. A node that
 * later returns with an old build halts and is upgraded.
 */
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import type { SeededRandom } from '../../../support/random.js'
import type { SimClient } from './sim-client.js'
import type { Requests } from './requests.js'

const levelPath = '/sys/cluster/featureLevel'

export class Release {
  isOver = false
  isLive = false
  private readonly person: SimClient
  private readonly requests: Requests
  private readonly random: SeededRandom

  constructor(person: SimClient, requests: Requests, random: SeededRandom) {
    this.person = person
    this.requests = requests
    this.random = random
  }

  async work(): Promise<void> {
    while (!this.isOver && !this.isLive) {
      await this.requests.sleep(this.random.between(500, 3_000))
      const answer = await this.requests.call((node) =>
        node.read('linearizable', (reads) => {
          const entry = reads.get(levelPath)
          return { modRevision: entry?.modRevision ?? 0, content: entry?.content }
        }),
      )
      if (answer === null) continue
      const { modRevision, content } = answer.value
      if (content?.kind === 'value' && content.value === featureLevelMax) {
        this.isLive = true
        return
      }
      await this.person.agree(
        [{ action: 'put', path: levelPath, value: featureLevelMax }],
        [{ path: levelPath, modRevision }],
      )
    }
  }
}
