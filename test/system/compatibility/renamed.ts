/** Internal names that the last release's harnesses use, each with its name in this build. */
export const renamedExports: ReadonlyMap<string, string> = new Map()

/** The harnesses also give these to the parts of a node, as options of the same name. */
export const renamedOptions: readonly string[] = []
