// The four values that the plugin imports from Medusa, so that a build needs only Medusa's package
// of types. Before the scenes, the plugin is also checked against the whole framework.

declare module "@medusajs/framework/types" {
  export type * from "@medusajs/types";
}

declare module "@medusajs/framework" {
  export const container: import("@medusajs/types").MedusaContainer;
}

declare module "@medusajs/framework/utils" {
  import type { ModuleExports } from "@medusajs/types";

  export function Module(name: string, parts: ModuleExports): ModuleExports;
  export class MedusaError extends Error {
    constructor(type: string, message: string, code?: string);
  }
}

declare module "@medusajs/medusa/core-flows" {
  export const completeCartWorkflow: {
    hooks: { validate(handler: (data: { input: { id: string } }) => Promise<void>): void };
  };
}
