/** What a workflow needs to read a cluster and to sign for one person. */
import type { AsyncSigner } from '../../core/signing/index.js'
import type { Author } from './change-request.js'
import type { ClusterAccess } from './verified-diff.js'

/** Each part is opened on first use, so a step that only reads asks for no key. */
export interface AuthorAccess extends ClusterAccess {
  readonly author: () => Promise<Author>
  readonly signer: () => Promise<{ readonly signer: AsyncSigner }>
  readonly wallMs: () => number
}

/** Takes one line of a warning, which is escaped already. */
export type Warn = (line: string) => void
