// The time under the cursor of one chart, which all other charts of the page mark too.

export const crosshair = $state<{ time?: number }>({});
