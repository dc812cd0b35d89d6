/** Applies a target's release to Kubernetes, as an installer of the file agent (docs/guides/releases.md). */
export { ReleaseInstaller } from './release-installer.js'
