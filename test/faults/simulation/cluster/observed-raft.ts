/** The real core, unchanged, except that the oracles see every output before the node's loop does. */
import {
  Raft,
  type RaftOutput,
  type RaftFacts,
  type RaftOptions,
} from '../../../../src/core/raft/index.js'
import type { LogView } from '../log-view.js'
import type { Oracles } from '../oracles.js'

export class ObservedRaft extends Raft {
  private readonly oracles: Oracles
  private readonly nodeId: string
  private readonly view: LogView
  private seen: RaftFacts

  /** `name` identifies the node to the oracles. */
  constructor(options: RaftOptions, name: string, oracles: Oracles, view: LogView) {
    super(options)
    this.nodeId = name
    this.oracles = oracles
    this.view = view
    this.seen = this.facts()
  }

  override takeOutput(): RaftOutput | null {
    const output = super.takeOutput()
    const before = this.seen
    this.seen = this.facts()
    const { nodeId, oracles } = this
    if (output?.persist) {
      this.view.follow(output.persist, (entry, termBefore) => {
        oracles.appended(nodeId, entry, termBefore)
      })
    }
    oracles.observe(nodeId, before, this.seen, this.view)
    for (const entry of output?.apply ?? []) oracles.applied(nodeId, entry)
    return output
  }
}
