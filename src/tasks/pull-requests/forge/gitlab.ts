/** GitLab. It starts no pipeline when a merge request is closed, and a merge arrives as a push. */
import { membersOf, textOf } from '../../../base/unknown-json.js'
import { hasStatus, type ForgeApi } from './api.js'
import { isCommit, isWhole, type Forge, type PullRequest } from './forge.js'
import { keepComment } from './one-comment.js'

export interface GitLabJob {
  readonly repository: string
  /** `/projects/ID` */
  readonly route: string
  readonly pipelineId: number
  /** In a pipeline for merged results, this is a trial merge. */
  readonly commit: string
  readonly mergeRequest?: { readonly number: number; readonly head: string }
  readonly isInTrain: boolean
  /** Empty in the pipeline of a merge request or a tag. */
  readonly branch: string
  readonly defaultBranch: string
  readonly isPush: boolean
}

export function gitLabForge(api: ForgeApi, job: GitLabJob): Forge {
  const { repository, route, mergeRequest } = job

  function pullOf(json: unknown): PullRequest {
    const fields = membersOf(json)
    const { state } = fields
    const head = textOf(fields['sha'])
    // A fast-forward makes no merge commit, and without a squash no commit at all.
    const made = [fields['merge_commit_sha'], fields['squash_commit_sha']].map(textOf)
    const mergedAt = Date.parse(textOf(fields['merged_at']))
    const pull: PullRequest = {
      number: Number(fields['iid']),
      state: state === 'merged' || state === 'closed' ? state : 'open',
      title: textOf(fields['title']),
      head,
      base: textOf(fields['target_branch']),
      author: textOf(membersOf(fields['author'])['username']),
      url: textOf(fields['web_url']),
      ...(state === 'merged' && { mergeCommit: made.find(isCommit) ?? head }),
      ...(mergedAt > 0 && { mergedAt }),
    }
    if (!isWhole(pull)) throw api.unexpected('a merge request')
    return pull
  }

  async function setStatus({ number, head }: PullRequest, status: object): Promise<void> {
    // A status holds back a merge only as a part of the merge request's pipeline.
    const isOwn = mergeRequest?.number === number && mergeRequest.head === head
    const body = { ...status, ...(isOwn && { pipeline_id: job.pipelineId }) }
    try {
      await api.call('POST', `${route}/statuses/${isOwn ? job.commit : head}`, body)
    } catch (thrown) {
      // GitLab refuses to set a pending status to pending again.
      // eslint-disable-next-line local/no-sentence-matching -- GitLab wrote it.
      const isSame = hasStatus(thrown, 400) && thrown.message.includes(':enqueue from :pending')
      if (!isSame) throw thrown
    }
  }

  const forge: Forge = {
    name: 'GitLab',
    repository,
    async event() {
      if (mergeRequest !== undefined) {
        const pull = await forge.pullRequest(mergeRequest.number)
        // This job has the files of the branch, so it must not stand for the merge.
        if (pull.state === 'merged') return { kind: 'other' }
        const { head } = mergeRequest
        if (job.isInTrain) return { kind: 'queued', pull: { ...pull, head }, commit: head }
        return { kind: pull.state === 'open' ? 'pushed' : 'closed', pull: { ...pull, head } }
      }
      const { branch, defaultBranch, commit } = job
      if (branch === '') return { kind: 'other' }
      const merged = job.isPush ? await forge.mergedBy(commit) : undefined
      const pull = merged?.base === branch ? merged : undefined
      return { kind: 'branch', branch, defaultBranch, commit, pull }
    },
    async headOf(branch) {
      const { commit } = membersOf(
        await api.call('GET', `${route}/repository/branches/${encodeURIComponent(branch)}`),
      )
      return textOf(membersOf(commit)['id'])
    },
    pullRequest: async (number) =>
      pullOf(await api.call('GET', `${route}/merge_requests/${number}`)),
    mergedBy: async (commit) =>
      (await api.list(`${route}/repository/commits/${commit}/merge_requests`))
        .map(pullOf)
        .find(({ mergeCommit }) => mergeCommit === commit),
    async report(pull, context, { state, summary, link, comment }) {
      await setStatus(pull, {
        state: state === 'failure' ? 'failed' : state,
        name: context,
        description: summary,
        ...(link !== undefined && { target_url: link }),
      })
      const notes = `${route}/merge_requests/${pull.number}/notes`
      const routes = { all: notes, one: notes, edit: 'PUT', authorField: 'author' } as const
      const author = await api.call('GET', '/user')
      await keepComment(api, routes, { context, text: comment, author })
    },
  }
  return forge
}
