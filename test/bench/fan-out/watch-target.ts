/** In a request, each watcher replaces this by its own number. */
export const numberMark = '0000000'

/** Describes a server to the watcher program, which is the same for both systems. */
export interface WatchTarget {
  readonly url: string
  /** The CA certificate in PEM. Without it the connection is plain text. */
  readonly ca?: string
  /** The path of the gRPC method. */
  readonly path: string
  /** The first message, in base64. */
  readonly request: string
  /**
   * True if the server answers only after the client half-closes the stream. etcd needs it open for further requests.
   */
  readonly answersWhenEnded: boolean
  /** A text that occurs in each change, and in no other message. */
  readonly marker: string
}

export interface Source {
  readonly name: string
  readonly watched: WatchTarget
  /** The process that serves the watchers. */
  readonly pid: number
  /** Resolves when the change is committed. */
  write(): Promise<unknown>
  stop(): Promise<void>
}
