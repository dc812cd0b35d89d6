/** Finds the places where a file could keep something from one call to the next, outside of the objects that it is given. */
import ts from 'typescript'

/** Returns the names of such variables and static fields, and of each weak collection. */
export function findHiddenState(file: string, source: string): readonly string[] {
  const parsed = ts.createSourceFile(file, source, ts.ScriptTarget.Latest, true)
  const found: string[] = []
  const visit = (node: ts.Node): void => {
    if ((ts.isVariableDeclaration(node) || ts.isPropertyDeclaration(node)) && holdsState(node)) {
      found.push(node.name.getText())
    } else if (ts.isNewExpression(node) && /^Weak/.test(node.expression.getText())) {
      found.push(node.expression.getText())
    } else ts.forEachChild(node, visit)
  }
  visit(parsed)
  return found
}

function holdsState(node: ts.VariableDeclaration | ts.PropertyDeclaration): boolean {
  if (ts.isPropertyDeclaration(node)) {
    const flags = ts.getCombinedModifierFlags(node)
    if ((flags & ts.ModifierFlags.Static) === 0) return false
    if ((flags & ts.ModifierFlags.Readonly) === 0) return true
  } else {
    if (!ts.isSourceFile(node.parent.parent.parent)) return false
    if ((node.parent.flags & ts.NodeFlags.Const) === 0) return true
  }
  if (/^readonly |^Readonly/.test(node.type?.getText() ?? '')) return false
  return emptyContainer.test(node.initializer?.getText() ?? '')
}

/** A container that starts empty exists to be filled later. */
const emptyContainer = /^(\[\]|\{\}|new (Weak)?(Map|Set)(<.*>)?\(\)|new \w+Array\(\d[^)]*\))$/s
