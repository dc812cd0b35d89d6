/** An edge replica of a sandbox, observed over HTTP. Closing the sandbox stops it. */
import type { Notice } from './notices.js'
import type { Sandbox } from './sandbox.js'

export class WatchedEdge {
  readonly #sandbox: Sandbox
  readonly #url: string

  private constructor(sandbox: Sandbox, url: string) {
    this.#sandbox = sandbox
    this.#url = url
  }

  static async start(sandbox: Sandbox, upstreams: readonly string[]): Promise<WatchedEdge> {
    const { url } = await sandbox.startServer(['edge', '--join', upstreams.join()])
    return new WatchedEdge(sandbox, url)
  }

  async serves(path: string): Promise<boolean> {
    return (await fetch(`${this.#url}/config${path}`)).ok
  }

  /** Waits until the edge has refused data from an upstream. */
  async refusal(): Promise<Notice> {
    await this.#sandbox.harness.until(
      'the edge to refuse its upstream',
      () => this.#text('/metrics'),
      (metrics) => /^countersign_edge_refused\S* [1-9]/m.test(metrics),
    )
    return { code: 'refused', says: 'keeps its data', evidence: await this.#text('/status') }
  }

  async #text(route: string): Promise<string> {
    return (await fetch(this.#url + route)).text()
  }
}
