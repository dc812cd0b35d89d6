/** Runs the nodes of a cluster folder as local processes. Loading this installs signal handlers. */
export { readClusterFile, type LauncherFile } from './cluster-file.js'
export { launch, runCluster, type RunningCluster } from './launch.js'
export { NodeProcess } from './node-process.js'
