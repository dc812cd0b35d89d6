/** Talks to GitHub, GitLab and Gitea about the pull request that a pipeline runs for. */
export { hasStatus } from './api.js'
export type { BranchEvent, Forge, PullRequest, Report } from './forge.js'
export { forgeLimits } from './limits.js'
export { forgeOf } from './pipeline.js'
export { codeBlock } from './markdown.js'
