//! Serves the other servers.

use std::io;
use std::pin::pin;

use futures_util::{StreamExt, stream};
use openraft::raft::StreamAppendError;
use serde::{Deserialize, Serialize};
use tokio::net::{TcpListener, TcpStream};

use crate::Raft;
use crate::frames::{self, Reader, Writer};
use crate::requests::{self, Requests};

/// What a connection is for. The server that connects says this first.
#[derive(Serialize, Deserialize)]
pub(crate) enum Purpose {
    Append,
    Vote,
    Requests,
}

pub(crate) async fn accept(listener: TcpListener, raft: Raft, requests: Requests) {
    loop {
        if let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(serve(stream, raft.clone(), requests.clone()));
        }
    }
}

async fn serve(stream: TcpStream, raft: Raft, requests: Requests) -> io::Result<()> {
    let (mut reader, mut writer) = frames::split(stream)?;
    match reader.next().await? {
        Purpose::Append => append(reader, writer, &raft).await,
        Purpose::Vote => {
            let response = raft.vote(reader.next().await?).await.map_err(io::Error::other)?;
            writer.send(&response).await
        }
        Purpose::Requests => requests::serve(reader, writer, requests).await,
    }
}

/// Passes log entries on to openraft, which takes the next ones before the earlier ones are on the disk.
async fn append(reader: Reader, mut writer: Writer, raft: &Raft) -> io::Result<()> {
    let entries = stream::unfold(reader, async |mut reader| Some((reader.next().await.ok()?, reader)));
    let mut answers = pin!(raft.stream_append(entries));
    while let Some(answer) = answers.next().await {
        let answer = answer.map_err(io::Error::other)?;
        writer.send(&answer.map_err(StreamAppendError::from)).await?;
    }
    Ok(())
}
