//! Starts a chat as a visitor and prints its messages: `visitor URL SITE_KEY`.

use frontdesk_client::{Client, ClientError, Login, v1::event::Body};

#[tokio::main]
async fn main() -> Result<(), ClientError> {
    let [url, site_key] = [1, 2].map(|n| std::env::args().nth(n).expect("needs URL SITE_KEY"));
    let desk = Client::open(&url, Login::visitor(site_key)).await?;
    let mut chat = desk.start().name("Ada").send("Where is my parcel?").await?;
    chat.send("It was due on Monday.").await?;
    while let Some(event) = chat.next().await? {
        if let Some(Body::Message(message)) = event.body {
            println!("{}", message.text);
        }
    }
    Ok(())
}
