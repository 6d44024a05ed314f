// Limits the calls that wait for Pygmy inside a transaction. Each keeps a connection to the
// database, and so does a call that queues here. So the queue is dismissed when nothing moves.

import { isRefused, PygmyError, Unavailable } from "pygmy-client";

const STALL_MS = 1000;

export class Gate {
  private running = 0;
  private isOutOfReach = false;
  private readonly queue: ((isAdmitted: boolean) => void)[] = [];
  private stall: NodeJS.Timeout | undefined;

  constructor(private readonly width: number) {}

  async run<T>(call: () => Promise<T>): Promise<T> {
    if (!(await this.enter())) throw new Unavailable("earlier calls are still waiting for Pygmy");
    let isAnswered = true;
    try {
      return await call();
    } catch (error) {
      isAnswered = !(error instanceof PygmyError) || isRefused(error);
      throw error;
    } finally {
      this.leave(isAnswered);
    }
  }

  private enter(): boolean | Promise<boolean> {
    if (this.isOutOfReach && this.running > 0) return false;
    if (this.running < this.width) {
      this.running += 1;
      return true;
    }
    if (this.queue.length === 0) this.stall = setTimeout(() => this.dismiss(), STALL_MS);
    return new Promise((resolve) => this.queue.push(resolve));
  }

  private leave(isAnswered: boolean): void {
    if (isAnswered) this.isOutOfReach = false;
    else this.dismiss();
    const next = this.queue.shift();
    if (next) next(true);
    else this.running -= 1;
    if (this.queue.length > 0) this.stall?.refresh();
    else clearTimeout(this.stall);
  }

  private dismiss(): void {
    this.isOutOfReach = true;
    for (const resolve of this.queue.splice(0)) resolve(false);
  }
}
