/**
 * The official SDK of the Model Context Protocol, as far as it is needed. Only
 * `countersign mcp` loads it.
 */
export {
  CLIENT_INFO_META_KEY,
  McpServer,
  ProtocolError,
  ProtocolErrorCode,
  ResourceNotFoundError,
  isJSONRPCNotification,
  isJSONRPCRequest,
  isJSONRPCResponse,
  parseJSONRPCMessage,
} from '@modelcontextprotocol/server'
export type {
  CallToolResult,
  Implementation,
  JSONRPCMessage,
  JSONRPCRequest,
  RequestId,
  ServerContext,
  Tool as ListedTool,
  Transport,
} from '@modelcontextprotocol/server'
export { serveStdio } from '@modelcontextprotocol/server/stdio'
