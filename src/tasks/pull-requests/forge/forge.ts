/** What `import` needs of a server for git repositories. Nothing that such a server says is signed. */

export interface PullRequest {
  readonly number: number
  readonly state: 'open' | 'merged' | 'closed'
  readonly title: string
  /** The last commit of the branch to merge. */
  readonly head: string
  /** The branch that it merges into. */
  readonly base: string
  /** The login of the account that opened it. */
  readonly author: string
  readonly url: string
  /** The commit that the merge or squash made. */
  readonly mergeCommit?: string
  /** In milliseconds since the epoch. GitHub and Gitea count whole seconds. */
  readonly mergedAt?: number
}

/** The job has the files of a branch: after a push or a merge, on a schedule, or started by hand. */
export interface BranchEvent {
  readonly kind: 'branch'
  readonly branch: string
  /** Empty if the forge does not name it. */
  readonly defaultBranch: string
  readonly commit: string
  /** The pull request whose merge started the job. It may have no change yet. */
  readonly pull: PullRequest | undefined
  /** Pipelines commonly start such a job for every base branch. */
  readonly isOfClosing?: true
}

/** In `pushed`, the head is the commit that the pipeline was started for. The branch may have moved since. */
export type PipelineEvent =
  | { readonly kind: 'pushed' | 'closed'; readonly pull: PullRequest }
  /** A merge queue tries the pull request together with those before it, and waits for a status on `commit`. */
  | { readonly kind: 'queued'; readonly pull: PullRequest; readonly commit: string }
  | BranchEvent
  | { readonly kind: 'other' }

export interface Report {
  readonly state: 'pending' | 'success' | 'failure'
  /** One line of plain text, for the status. */
  readonly summary: string
  readonly link?: string
  /** Markdown, for the comment. */
  readonly comment: string
}

export interface Forge {
  readonly name: 'GitHub' | 'GitLab' | 'Gitea'
  /** The address of the repository's page. */
  readonly repository: string
  event(): Promise<PipelineEvent>
  /** Reads the current state and head. */
  pullRequest(number: number): Promise<PullRequest>
  /** Finds the pull request whose merge made `commit` the head of a branch. */
  mergedBy(commit: string): Promise<PullRequest | undefined>
  /** Reads the newest commit of a branch. */
  headOf(branch: string): Promise<string>
  /** Sets the status named `context` on `pull.head`, and keeps one comment for each context. */
  report(pull: PullRequest, context: string, report: Report): Promise<void>
}

export const isCommit = (text: string): boolean => /^[0-9a-f]{40}([0-9a-f]{24})?$/.test(text)

export const isWhole = ({ number, head }: PullRequest): boolean =>
  Number.isSafeInteger(number) && number > 0 && isCommit(head)
