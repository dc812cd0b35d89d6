/** The parts of the official MCP SDK that the server uses. Only `countersign mcp` loads them. */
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
