/** A Model Context Protocol server with which AI agents read the configuration and propose changes. */
export { proposingTools, readAgent, type Agent } from './proposing-tools.js'
export { evidenceTools, readingTools } from './reading-tools.js'
export { configurationResources } from './resources.js'
export { serve } from './server.js'
export { SeenRevisions, type McpWording } from './views.js'
